package io.quorate.etcd.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.encoder.EncoderBase;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.GoDurations;
import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.Product;
import io.quorate.api.common.Redaction;

import org.jspecify.annotations.Nullable;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/**
 * Formats log events as etcd's logger (zap) does, as JSON or as console lines. Key-value pairs
 * become fields, and credentials in URLs are redacted. Long messages and values are truncated,
 * because clients control some of them.
 *
 * <p>Thread-safe. It must run on the thread that logs, because it finds the caller on the stack.
 */
final class ZapEncoder extends EncoderBase<ILoggingEvent> {
    private static final DateTimeFormatter TIMESTAMP_FORMAT =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSSXX", Locale.ROOT);
    private static final StackWalker STACK_WALKER = StackWalker.getInstance();
    private static final String RAFT_LOGGER = "io.quorate.engine.raft";
    private static final String STACK_TRACE_FIELD = "stacktrace";

    /** The limit on a message, a string value or a line of a stack trace, after JSON escaping. */
    private static final int MAX_TEXT_BYTES = 4096;

    private static final int MAX_STACK_TRACE_BYTES = 256 << 10;
    private static final int MAX_ELEMENTS = 100;

    /** The fields of these messages are the operator's configuration, and are never truncated. */
    private static final Set<String> CONFIGURATION_MESSAGES =
            Set.of("Running: ", "starting an etcd server");

    /** These fields can name commands and variables. */
    private static final List<String> ADVICE_FIELDS =
            List.of("error", "hint", "next-step", "reason");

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
        Map<String, @Nullable Object> line = new LinkedHashMap<>();
        line.put("level", levelName(event));
        line.put("ts", formatTimestamp(event));
        loggerName(event).ifPresent(name -> line.put("logger", name));
        line.put("caller", caller());
        line.put("msg", message(event));
        line.putAll(fields(event));
        return writeJson(JsonWriter.plain(), line).toString();
    }

    private static String consoleLine(ILoggingEvent event) {
        StringJoiner line =
                new StringJoiner("\t").add(formatTimestamp(event)).add(levelName(event));
        loggerName(event).ifPresent(line::add);
        line.add(caller()).add(message(event));
        Map<String, @Nullable Object> fields = fields(event);
        Object trace = fields.remove(STACK_TRACE_FIELD);
        if (!fields.isEmpty()) line.add(writeJson(JsonWriter.spaced(), fields).toString());
        return line + (trace == null ? "" : "\n" + trace);
    }

    private static String message(ILoggingEvent event) {
        return sanitizeText(
                Product.CURRENT.rename(String.valueOf(event.getFormattedMessage())), true);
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
    private static Map<String, @Nullable Object> fields(ILoggingEvent event) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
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
            fields.put(STACK_TRACE_FIELD, trace.toString().stripTrailing());
        }
        boolean bounded =
                !CONFIGURATION_MESSAGES.contains(String.valueOf(event.getFormattedMessage()));
        fields.replaceAll((name, value) ->
                STACK_TRACE_FIELD.equals(name)
                        ? sanitizeStackTrace(String.valueOf(value))
                        : sanitize(value, bounded));
        for (String name : ADVICE_FIELDS) {
            if (fields.get(name) instanceof String text) {
                fields.put(name, Product.CURRENT.rename(text));
            }
        }
        return fields;
    }

    /**
     * Converts a value to null, a boolean, a number, a string, a list or a map, with credentials
     * redacted.
     *
     * @param bounded whether to truncate long strings and collections
     */
    private static @Nullable Object sanitize(@Nullable Object value, boolean bounded) {
        return switch (value) {
            case null -> null;
            case Boolean _, Number _ -> value;
            case Duration duration -> GoDurations.format(duration);
            case Throwable failure -> sanitizeText(errorMessage(failure), bounded);
            case Optional<?> optional -> sanitize(optional.orElse(null), bounded);
            case Map<?, ?> map -> {
                Map<String, @Nullable Object> copy = new LinkedHashMap<>();
                for (Map.Entry<?, ?> entry : map.entrySet()) {
                    if (bounded && copy.size() == MAX_ELEMENTS) {
                        copy.put(truncationMarker(map.size(), "entries"), null);
                        break;
                    }
                    copy.put(
                            sanitizeText(String.valueOf(entry.getKey()), bounded),
                            sanitize(entry.getValue(), bounded));
                }
                yield copy;
            }
            case Collection<?> values -> {
                List<@Nullable Object> copy = new ArrayList<>();
                for (Object element : values) {
                    if (bounded && copy.size() == MAX_ELEMENTS) {
                        copy.add(truncationMarker(values.size(), "elements"));
                        break;
                    }
                    copy.add(sanitize(element, bounded));
                }
                yield copy;
            }
            default -> sanitizeText(value.toString(), bounded);
        };
    }

    private static String sanitizeText(String text, boolean bounded) {
        // Redact first: a URL that is cut within its password is no longer recognized.
        String redacted = Redaction.maskUrlCredentials(text);
        return bounded ? truncate(redacted, MAX_TEXT_BYTES) : redacted;
    }

    /** Truncates each line separately, so that a long exception message displaces no frames. */
    private static String sanitizeStackTrace(String trace) {
        return truncate(
                trace.lines()
                        .map(line -> sanitizeText(line, true))
                        .collect(Collectors.joining("\n")),
                MAX_STACK_TRACE_BYTES);
    }

    private static String truncate(String text, int maxBytes) {
        int bytes = 0;
        for (int i = 0; i < text.length(); i = text.offsetByCodePoints(i, 1)) {
            bytes += maxEncodedBytes(text.charAt(i));
            if (bytes > maxBytes) {
                return text.substring(0, i) + truncationMarker(text.length(), "characters");
            }
        }
        return text;
    }

    /** Returns an upper bound on the size in JSON of the code point that starts with {@code c}. */
    private static int maxEncodedBytes(char c) {
        if (c == '"' || c == '\\' || c == '\n' || c == '\t') return 2;
        return c >= ' ' && c <= '~' ? 1 : 6;
    }

    private static String truncationMarker(int total, String unit) {
        return "...[truncated, " + total + " " + unit + " in total]";
    }

    private static JsonWriter writeJson(JsonWriter json, @Nullable Object value) {
        return switch (value) {
            case null -> json.nullValue();
            case Boolean bool -> json.value(bool);
            case Double number -> json.value(number);
            case Float number -> json.value(number);
            case Number number -> json.value(number.longValue());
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
            default -> json.value(value.toString());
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
