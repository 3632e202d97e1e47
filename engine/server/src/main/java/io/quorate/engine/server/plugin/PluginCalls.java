package io.quorate.engine.server.plugin;

import io.quorate.api.common.LogFields;
import io.quorate.api.http.server.ConfigException;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.transport.TransportException;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Calls into a plugin while a member or a tool starts. What the SPI lets a plugin throw has words
 * for the operator and passes. Anything else is a fault of the plugin or of its installation, such
 * as a native library that is missing, and becomes one line that says whose.
 */
public final class PluginCalls {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    private PluginCalls() {}

    /**
     * @param kind of the plugin, as people call it
     * @param task what the plugin is asked to do: {@code open /data/member/state}
     * @throws ConfigException for a setting that the plugin refuses, and for its faults
     */
    public static <T> T run(String kind, Plugin plugin, String task, Supplier<T> call) {
        try {
            return Objects.requireNonNull(call.get(), "it returned null");
        } catch (StorageException | TransportException | DiscoveryException e) {
            throw e;
        } catch (Throwable e) {
            if (isSettingsError(e, plugin)) throw new ConfigException(e.getMessage(), e);
            throw pluginFailure(kind, plugin, task, e);
        }
    }

    /** As {@code Settings} words it, with the name of whose setting it is. */
    private static boolean isSettingsError(Throwable thrown, Plugin plugin) {
        return thrown instanceof IllegalArgumentException
                && thrown.getMessage() != null
                && Pattern.compile(" " + Pattern.quote(plugin.name()) + "(:| has no) setting ")
                        .matcher(thrown.getMessage())
                        .find();
    }

    private static ConfigException pluginFailure(
            String kind, Plugin plugin, String task, Throwable thrown) {
        LOG.log(
                System.Logger.Level.DEBUG,
                "a plugin failed",
                LogFields.of("plugin", plugin.name(), "stacktrace", stackTrace(thrown)));
        PluginOrigin origin = PluginOrigin.of(plugin.getClass());
        return new ConfigException(
                "%s plugin \"%s\" (version %s, %s) cannot %s: %s; %s"
                        .formatted(
                                kind,
                                plugin.name(),
                                origin.version(),
                                origin.location(),
                                task,
                                describe(thrown),
                                remediation(thrown)),
                thrown);
    }

    /** What was thrown, and what was behind it, on one line. */
    static String describe(Throwable thrown) {
        Throwable root = thrown;
        while (root.getCause() != null) root = root.getCause();
        String text = root == thrown ? thrown.toString() : thrown + ", caused by " + root;
        return text.strip().replaceAll("\\s*\\R\\s*", " ");
    }

    private static String remediation(Throwable thrown) {
        return thrown instanceof LinkageError
                ? "something that it needs is missing or does not fit: install the plugin again, in"
                        + " a version for this server and this machine"
                : "see the documentation of the plugin, or choose another";
    }

    private static String stackTrace(Throwable thrown) {
        StringWriter trace = new StringWriter();
        thrown.printStackTrace(new PrintWriter(trace));
        return trace.toString().stripTrailing();
    }
}
