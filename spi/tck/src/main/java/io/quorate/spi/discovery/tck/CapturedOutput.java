package io.quorate.spi.discovery.tck;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.plugin.Settings.Definition;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/**
 * The operator-visible output of one discovery run.
 *
 * @param settings the settings that the plugin read
 * @param messages log messages of all levels, and exception messages including their causes
 */
record CapturedOutput(List<Definition> settings, List<String> messages) {
    static CapturedOutput capture(DiscoveryProvider plugin, TestDiscoveryEnv env) {
        List<String> messages = new CopyOnWriteArrayList<>();
        Logger rootLogger = Logger.getLogger("");
        Level originalLevel = rootLogger.getLevel();
        List<Handler> originalHandlers = List.of(rootLogger.getHandlers());
        Handler capturingHandler = new CapturingHandler(messages);
        originalHandlers.forEach(rootLogger::removeHandler);
        rootLogger.addHandler(capturingHandler);
        rootLogger.setLevel(Level.ALL);
        try {
            plugin.discover(env);
        } catch (DiscoveryException | IllegalArgumentException e) {
            for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                messages.add(cause.toString());
            }
        } finally {
            rootLogger.setLevel(originalLevel);
            rootLogger.removeHandler(capturingHandler);
            originalHandlers.forEach(rootLogger::addHandler);
        }
        return new CapturedOutput(env.settings().definitions(), messages);
    }

    void assertDoesNotContain(@Nullable String secret) {
        if (secret == null || secret.isEmpty()) return;
        for (String message : messages) assertFalse(message.contains(secret), message);
    }

    private static final class CapturingHandler extends Handler {
        private final List<String> messages;

        CapturingHandler(List<String> messages) {
            this.messages = messages;
            setLevel(Level.ALL);
        }

        @Override
        public void publish(LogRecord logRecord) {
            messages.add(logRecord.getMessage() + " " + Arrays.toString(logRecord.getParameters()));
            if (logRecord.getThrown() != null) messages.add(logRecord.getThrown().toString());
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }
}
