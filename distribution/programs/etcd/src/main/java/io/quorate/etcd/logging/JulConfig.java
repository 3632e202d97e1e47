package io.quorate.etcd.logging;

import org.slf4j.bridge.SLF4JBridgeHandler;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.logging.LogManager;

/**
 * Routes {@code java.util.logging}, which some libraries use, to {@link SLF4JBridgeHandler}.
 *
 * <p>The log manager instantiates this class, named in a system property, when it initializes. A
 * process in which no library logs therefore avoids the cost of initializing the log manager.
 */
public final class JulConfig {
    /** Called by the log manager in place of reading its configuration file. */
    public JulConfig() throws IOException {
        String level = Log.process().isEnabled(Log.Level.DEBUG) ? "FINE" : "INFO";
        String text = "handlers=" + SLF4JBridgeHandler.class.getName() + "\n.level=" + level + "\n";
        InputStream input = new ByteArrayInputStream(text.getBytes(StandardCharsets.ISO_8859_1));
        LogManager.getLogManager().readConfiguration(input);
    }

    /** Registers this configuration. Must be called before anything is logged. */
    public static void install() {
        System.setProperty("java.util.logging.config.class", JulConfig.class.getName());
    }
}
