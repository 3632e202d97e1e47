package io.quorate.etcd.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.encoder.EncoderBase;

import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.Redaction;
import io.quorate.api.http.server.ConfigException;
import io.quorate.etcd.format.GoDurations;

import org.jspecify.annotations.Nullable;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;

/**
 * Formats log events as etcd's logger (zap) does, as JSON or as console lines. Key-value pairs
 * become fields, and credentials in URLs are redacted.
 *
 * <p>Thread-safe. It must run on the thread that logs, because it finds the caller on the stack.
 */
final class ZapEncoder extends EncoderBase<ILoggingEvent> {
    private static final DateTimeFormatter TIMESTAMP_FORMAT =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSSXX", Locale.ROOT);
    private static final StackWalker STACK_WALKER = StackWalker.getInstance();
    private static final String RAFT_LOGGER = "io.quorate.engine.raft";

    /** Stack frames of these classes and packages are not reported as the caller. */
    private static final Set<String> LOGGING_CLASSES =
            Set.of(Log.class.getName(), JsonLogger.class.getName(), ZapEncoder.class.getName());

    private static final List<String> LOGGING_PREFIXES =
            List.of(
                    "ch.qos.logback.",
                    "org.slf4j.",
                    "java.util.logging.",
                    "java.lang.System$Logger",
                    "jdk.internal.logger.",
                    "sun.util.logging.");

    private final Log.Format format;

    ZapEncoder(Log.Format format) {
        this.format = format;
    }

    @Override
    public byte[] encode(ILoggingEvent event) {
        String line =
                switch (format) {
                    case JSON -> jsonLine(event);
                    case CONSOLE -> consoleLine(event);
                };
        return (line + "\n").getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public byte[] headerBytes() {
        return new byte[0];
    }

    @Override
    public byte[] footerBytes() {
        return new byte[0];
    }

    private static String jsonLine(ILoggingEvent event) {
        Map<String, Object> line = new LinkedHashMap<>();
        line.put("level", levelName(event));
        line.put("ts", formatTimestamp(event));
        loggerName(event).ifPresent(name -> line.put("logger", name));
        line.put("caller", caller());
        line.put("msg", String.valueOf(event.getFormattedMessage()));
        line.putAll(fields(event));
        return writeJson(JsonWriter.plain(), line).toString();
    }

    private static String consoleLine(ILoggingEvent event) {
        StringJoiner line =
                new StringJoiner("\t").add(formatTimestamp(event)).add(levelName(event));
        loggerName(event).ifPresent(line::add);
        line.add(caller())
                .add(Redaction.maskUrlCredentials(String.valueOf(event.getFormattedMessage())));
        Map<String, Object> fields = fields(event);
        Object trace = fields.remove("stacktrace");
        if (!fields.isEmpty()) line.add(writeJson(JsonWriter.spaced(), fields).toString());
        return line + (trace == null ? "" : "\n" + Redaction.maskUrlCredentials(trace.toString()));
    }

    private static String formatTimestamp(ILoggingEvent event) {
        return TIMESTAMP_FORMAT.format(event.getInstant().atZone(ZoneId.systemDefault()));
    }

    private static String levelName(ILoggingEvent event) {
        if (event.getLoggerName().equals(Log.FATAL_LOGGER)) return "fatal";
        return event.getLevel().toString().toLowerCase(Locale.ROOT);
    }

    /** Returns the {@code logger} field, which is set for libraries and, as in etcd, for Raft. */
    private static Optional<String> loggerName(ILoggingEvent event) {
        String name = event.getLoggerName();
        if (name.equals(RAFT_LOGGER)) return Optional.of("raft");
        return name.startsWith(Log.SERVER_LOGGER) ? Optional.empty() : Optional.of(name);
    }

    /** Returns the key-value pairs, the exception and, at error level, its stack trace. */
    private static Map<String, Object> fields(ILoggingEvent event) {
        Map<String, Object> fields = new LinkedHashMap<>();
        if (event.getKeyValuePairs() != null) {
            event.getKeyValuePairs().forEach(pair -> fields.put(pair.key, pair.value));
        }
        Throwable failure = null;
        if (event.getThrowableProxy() instanceof ThrowableProxy proxy) {
            failure = proxy.getThrowable();
            fields.putIfAbsent("error", failure);
        }
        for (Object value : fields.values()) {
            if (failure == null && value instanceof Throwable field) failure = field;
        }
        if (failure != null
                && !(failure instanceof ConfigException)
                && event.getLevel().isGreaterOrEqual(Level.ERROR)) {
            StringWriter trace = new StringWriter();
            failure.printStackTrace(new PrintWriter(trace));
            fields.put("stacktrace", trace.toString().stripTrailing());
        }
        return fields;
    }

    private static JsonWriter writeJson(JsonWriter json, @Nullable Object value) {
        return switch (value) {
            case null -> json.nullValue();
            case Boolean bool -> json.value(bool);
            case Double number -> json.value(number);
            case Float number -> json.value(number);
            case Number number -> json.value(number.longValue());
            case Duration duration -> json.value(GoDurations.format(duration));
            case Throwable failure -> writeJson(json, errorMessage(failure));
            case Optional<?> optional -> writeJson(json, optional.orElse(null));
            case Map<?, ?> map -> {
                json.beginObject();
                map.forEach((name, field) -> writeJson(json.name(String.valueOf(name)), field));
                yield json.endObject();
            }
            case Collection<?> values -> {
                json.beginArray();
                values.forEach(element -> writeJson(json, element));
                yield json.endArray();
            }
            default -> json.value(Redaction.maskUrlCredentials(value.toString()));
        };
    }

    private static String errorMessage(Throwable failure) {
        String message = failure.getMessage();
        return message == null || message.isEmpty() ? failure.getClass().getName() : message;
    }

    /** Returns the location of the logging statement as {@code package/File.java:line}. */
    private static String caller() {
        return STACK_WALKER
                .walk(frames ->
                        frames.filter(frame -> !isLoggingClass(frame.getClassName())).findFirst())
                .map(ZapEncoder::formatLocation)
                .orElse("");
    }

    private static boolean isLoggingClass(String className) {
        return LOGGING_CLASSES.contains(className)
                || LOGGING_PREFIXES.stream().anyMatch(className::startsWith);
    }

    private static String formatLocation(StackWalker.StackFrame frame) {
        String[] parts = frame.getClassName().split("\\.");
        String directory = parts.length > 1 ? parts[parts.length - 2] + "/" : "";
        return directory + frame.getFileName() + ":" + frame.getLineNumber();
    }
}
