package io.quorate.spi.discovery.tck;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.plugin.Settings.Definition;

import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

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
    /** Selects {@link Slf4jBridge} if SLF4J has no provider, and would discard all messages. */
    static void bindSlf4j() {
        if (!hasResource("META-INF/services/org.slf4j.spi.SLF4JServiceProvider")) {
            // A class literal would fail without SLF4J, which is optional.
            System.getProperties()
                    .putIfAbsent("slf4j.provider", "io.quorate.spi.discovery.tck.Slf4jBridge");
        }
    }

    /** Returns false if SLF4J is present, but its debug messages are not captured. */
    static boolean capturesSlf4j(TestDiscoveryEnv env) {
        if (!hasResource("org/slf4j/LoggerFactory.class")) return true;
        String probe = "probe of the discovery TCK";
        return capture(env, () -> LoggerFactory.getLogger("tck").debug(probe))
                .messages
                .toString()
                .contains(probe);
    }

    private static boolean hasResource(String name) {
        return CapturedOutput.class.getClassLoader().getResource(name) != null;
    }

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

    void add(Throwable error) {
        addMessages(error, messages);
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
