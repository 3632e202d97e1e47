package io.quorate.spi.discovery.tck;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.plugin.Settings.Definition;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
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
 * @param messages log messages of all levels, standard output and error, and exception messages
 *     including their causes
 */
record CapturedOutput(List<Definition> settings, List<String> messages) {
    static CapturedOutput capture(DiscoveryProvider plugin, TestDiscoveryEnv env) {
        return capture(env, () -> plugin.discover(env));
    }

    static CapturedOutput capture(TestDiscoveryEnv env, Runnable discovery) {
        List<String> messages = new CopyOnWriteArrayList<>();
        Logger rootLogger = Logger.getLogger("");
        Level originalLevel = rootLogger.getLevel();
        List<Handler> originalHandlers = List.of(rootLogger.getHandlers());
        Handler capturingHandler = new CapturingHandler(messages);
        originalHandlers.forEach(rootLogger::removeHandler);
        rootLogger.addHandler(capturingHandler);
        rootLogger.setLevel(Level.ALL);
        PrintStream originalOut = System.out;
        PrintStream originalErr = System.err;
        var printed = new ByteArrayOutputStream();
        var console = new PrintStream(printed, true, StandardCharsets.UTF_8);
        System.setOut(console);
        System.setErr(console);
        try {
            discovery.run();
        } catch (DiscoveryException | IllegalArgumentException e) {
            addMessages(e, messages);
        } finally {
            System.setOut(originalOut);
            System.setErr(originalErr);
            messages.add(printed.toString(StandardCharsets.UTF_8));
            rootLogger.setLevel(originalLevel);
            rootLogger.removeHandler(capturingHandler);
            originalHandlers.forEach(rootLogger::addHandler);
        }
        return new CapturedOutput(env.settings().definitions(), messages);
    }

    private static void addMessages(@Nullable Throwable error, List<String> messages) {
        if (error == null) return;
        messages.add(error.toString());
        addMessages(error.getCause(), messages);
        for (Throwable suppressed : error.getSuppressed()) addMessages(suppressed, messages);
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
            addMessages(logRecord.getThrown(), messages);
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }
}
