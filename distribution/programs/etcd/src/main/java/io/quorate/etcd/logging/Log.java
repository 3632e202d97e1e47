package io.quorate.etcd.logging;

import static ch.qos.logback.classic.Level.ERROR;
import static ch.qos.logback.classic.Level.OFF;
import static ch.qos.logback.classic.Level.WARN;

import static io.quorate.engine.settings.ObservabilitySettings.ENABLE_LOG_ROTATION;
import static io.quorate.engine.settings.ObservabilitySettings.LOGGER;
import static io.quorate.engine.settings.ObservabilitySettings.LOG_FORMAT;
import static io.quorate.engine.settings.ObservabilitySettings.LOG_LEVEL;
import static io.quorate.engine.settings.ObservabilitySettings.LOG_OUTPUTS;
import static io.quorate.engine.settings.ObservabilitySettings.LOG_ROTATION_CONFIG_JSON;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.OutputStreamAppender;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.FileErrors;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.RotatingFile;
import io.quorate.engine.service.support.RecentLog;
import io.quorate.engine.settings.Configuration;
import io.quorate.server.config.ConfigLog;

import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The process log, in etcd's format: one line per event, JSON by default, with level, timestamp,
 * caller, message and fields. External tools and tests wait for specific messages.
 *
 * <p>Repeated messages are sampled: within each second, the first 100 are written, and then every
 * 100th. Each line is a single write, so lines from processes that share a pipe do not interleave.
 * Thread-safe.
 */
public final class Log implements ConfigLog {
    /** The parent of all Quorate loggers. */
    static final String SERVER_LOGGER = "io.quorate";

    /**
     * The logger for fatal events. Logback has no level above error, so they use a separate logger
     * that is never disabled.
     */
    static final String FATAL_LOGGER = SERVER_LOGGER + ".fatal";

    /** Libraries of plugins whose debug messages contain credentials and transferred data. */
    private static final List<String> CONFIDENTIAL_LOGGERS =
            List.of("org.apache.hc", "org.apache.http", "software.amazon.awssdk");

    /**
     * Libraries of the server and its transports, whose info messages are shown only at debug
     * level.
     */
    private static final List<String> QUIET_LOGGERS =
            List.of(
                    "com.hazelcast",
                    "io.helidon",
                    "io.opentelemetry",
                    "quorate.shaded.jetbrains.exodus",
                    "org.glassfish",
                    "org.jvnet");

    private final LoggerContext context;
    private final OutputStream standardError;
    private volatile Level threshold;

    /**
     * Creates a log that writes JSON at info level to {@code standardError} until {@link
     * #configure} is called.
     *
     * @param standardError the stream for the outputs {@code default} and {@code stderr}
     */
    Log(LoggerContext context, OutputStream standardError) {
        this.context = context;
        this.standardError = standardError;
        configureLogback(new Settings(Level.INFO, Format.JSON), List.of(standardError));
    }

    /** Creates a Logback context that is independent of SLF4J's global one. */
    static LoggerContext newContext() {
        LoggerContext context = new LoggerContext();
        context.setMDCAdapter(new LogbackMDCAdapter());
        return context;
    }

    /** Returns the process-wide log, which also backs {@link System.Logger}. */
    public static Log process() {
        return GlobalLogHolder.LOG;
    }

    @Override
    public void configure(Configuration values) {
        configure(
                settingsOf(values),
                values.get(LOG_OUTPUTS),
                values.get(ENABLE_LOG_ROTATION)
                        ? Optional.of(values.get(LOG_ROTATION_CONFIG_JSON))
                        : Optional.empty());
    }

    private static Settings settingsOf(Configuration values) {
        values.validate(LOGGER);
        var settings =
                new Settings(
                        Level.valueOf(values.get(LOG_LEVEL)), Format.parse(values.get(LOG_FORMAT)));
        values.validate(ENABLE_LOG_ROTATION);
        return settings;
    }

    /**
     * Checks the logging flags, and returns the files that they name. Opens none.
     *
     * @throws ConfigException if the flags are invalid
     */
    public static List<Path> filesOf(Configuration values) {
        var _ = settingsOf(values);
        return targetsOf(values.get(LOG_OUTPUTS)).stream()
                .filter(target -> !target.equals("stderr") && !target.equals("stdout"))
                .map(Path::of)
                .toList();
    }

    /**
     * Reconfigures the log for all subsequent messages.
     *
     * @param outputNames {@code default}, {@code stderr}, {@code stdout}, or paths of files to
     *     append to
     * @param rotation the rotation policy for files; empty to disable rotation
     * @throws ConfigException if an output cannot be opened or the outputs conflict
     */
    public void configure(
            Settings settings,
            List<String> outputNames,
            Optional<RotatingFile.RotationConfig> rotation) {
        configureLogback(
                settings, open(outputNames.isEmpty() ? List.of("default") : outputNames, rotation));
    }

    private void configureLogback(Settings settings, List<OutputStream> outputs) {
        threshold = settings.level;
        var level = ch.qos.logback.classic.Level.toLevel(threshold.name(), OFF);
        Logger root = logger(Logger.ROOT_LOGGER_NAME);
        var quietLevel = threshold == Level.INFO ? WARN : level;
        root.setLevel(JsonLoggerFinder.IS_SERVER ? level : quietLevel);
        for (String name : QUIET_LOGGERS) logger(name).setLevel(quietLevel);
        logger(SERVER_LOGGER).setLevel(level);
        logger(FATAL_LOGGER).setLevel(ERROR);
        for (String name : CONFIDENTIAL_LOGGERS) {
            logger(name).setLevel(level.isGreaterOrEqual(WARN) ? level : WARN);
        }
        root.detachAndStopAllAppenders();
        for (OutputStream output : outputs) addAppender(root, settings.format, output);
        addAppender(root, Format.JSON, RecentLog.PROCESS);
    }

    private void addAppender(Logger root, Format format, OutputStream output) {
        var appender = new OutputStreamAppender<ILoggingEvent>();
        appender.setContext(context);
        appender.addFilter(new LogSampler());
        appender.setEncoder(new ZapEncoder(format));
        appender.setOutputStream(new BestEffortOutputStream(output));
        appender.start();
        root.addAppender(appender);
    }

    Logger logger(String name) {
        return context.getLogger(name);
    }

    @Override
    public void info(String message, Object... fields) {
        log(logger(SERVER_LOGGER).atInfo(), message, fields);
    }

    @Override
    public void warn(String message, Object... fields) {
        log(logger(SERVER_LOGGER).atWarn(), message, fields);
    }

    public void error(String message, Object... fields) {
        log(logger(SERVER_LOGGER).atError(), message, fields);
    }

    /** Logs the error that terminates the process. Does not itself exit. */
    public void fatal(String message, Object... fields) {
        log(logger(FATAL_LOGGER).atError(), message, fields);
    }

    public boolean isEnabled(Level level) {
        return level.compareTo(threshold) >= 0;
    }

    private static void log(LoggingEventBuilder event, String message, Object... fields) {
        for (var field : LogFields.of(fields).entrySet()) {
            event = event.addKeyValue(field.getKey(), field.getValue());
        }
        event.log(message);
    }

    private List<OutputStream> open(
            List<String> outputNames, Optional<RotatingFile.RotationConfig> rotation) {
        List<OutputStream> outputs = new ArrayList<>();
        for (String target : targetsOf(outputNames)) outputs.add(open(target, rotation));
        return List.copyOf(outputs);
    }

    private static Set<String> targetsOf(List<String> outputNames) {
        if (outputNames.size() > 1 && outputNames.contains("default")) {
            throw new ConfigException("multi logoutput for \"default\" is not supported yet");
        }
        if (outputNames.contains("/dev/null")) return Set.of();
        Set<String> targets = new LinkedHashSet<>();
        for (String name : outputNames) {
            // systemd forwards standard error to the journal.
            targets.add(name.equals("default") || name.equals("systemd/journal") ? "stderr" : name);
        }
        return targets;
    }

    private OutputStream open(String target, Optional<RotatingFile.RotationConfig> rotation) {
        switch (target) {
            case "stderr":
                return standardError;
            case "stdout":
                return new FileOutputStream(FileDescriptor.out);
            default:
                try {
                    if (rotation.isEmpty()) return new FileOutputStream(target, true);
                    return new RotatingFile(
                            Path.of(target),
                            rotation.get(),
                            InstantSource.system(),
                            task -> Thread.ofPlatform().name("log-rotation-cleanup").start(task));
                } catch (IOException e) {
                    throw new ConfigException(
                            "open sink \""
                                    + target
                                    + "\": "
                                    + FileErrors.describe("open", Path.of(target), e),
                            e);
                }
        }
    }

    /** The minimum level and the output format. */
    public record Settings(Level level, Format format) {}

    /** etcd's log levels, in ascending severity. */
    public enum Level {
        DEBUG,
        INFO,
        WARN,
        ERROR,
        DPANIC,
        PANIC,
        FATAL
    }

    /** The output format. */
    public enum Format {
        JSON,
        CONSOLE;

        public static Format parse(String text) {
            return switch (text) {
                case "json" -> JSON;
                case "console" -> CONSOLE;
                default ->
                        throw new ConfigException(
                                "unknown log format: " + text + ", supported values json, console");
            };
        }
    }

    /** Holds the log of SLF4J's global context, which is initialized on first use. */
    private static final class GlobalLogHolder {
        // If another SLF4J provider is on the module path, it receives only the events that are
        // logged directly through SLF4J.
        static final Log LOG =
                new Log(
                        LoggerFactory.getILoggerFactory() instanceof LoggerContext globalContext
                                ? globalContext
                                : newContext(),
                        new FileOutputStream(FileDescriptor.err));
    }

    /**
     * Drops lines that cannot be written, because a Logback appender stops permanently after an I/O
     * error such as a full disk. Never closes the target, which may be standard error.
     */
    private static final class BestEffortOutputStream extends OutputStream {
        private final OutputStream target;

        BestEffortOutputStream(OutputStream target) {
            this.target = target;
        }

        @Override
        public void write(int b) {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] line, int offset, int length) {
            try {
                target.write(line, offset, length);
                target.flush();
            } catch (IOException e) {
                // There is nowhere to report the error, and a failed log write must not stop the
                // member.
            }
        }
    }
}
