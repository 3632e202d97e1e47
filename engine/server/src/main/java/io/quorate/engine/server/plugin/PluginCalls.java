package io.quorate.engine.server.plugin;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.loader.LinkageErrors;
import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.DecoratedStorageProvider;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.transport.TransportException;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Calls into plugins during start-up and translates their failures. Exceptions that the SPI
 * declares have messages for the operator and propagate unchanged. Any other exception indicates a
 * faulty plugin or installation, such as a missing native library, and becomes a one-line error
 * that names the plugin.
 */
public final class PluginCalls {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private PluginCalls() {}

    /**
     * Runs a plugin call.
     *
     * @param kind the plugin kind, for error messages
     * @param operation the operation, such as {@code open /data/member/state}
     * @throws ConfigException if the plugin rejects a setting or fails unexpectedly
     */
    public static <T> T run(String kind, Plugin plugin, String operation, Supplier<T> call) {
        try {
            return Objects.requireNonNull(call.get(), "it returned null");
        } catch (StorageException | TransportException | DiscoveryException e) {
            throw e;
        } catch (Throwable e) {
            if (isSettingsError(e, plugin)) throw new ConfigException(e.getMessage(), e);
            throw pluginFailure(kind, plugin, operation, e);
        }
    }

    /** Opens a plugin, and adds it to a map before the remaining checks so that it gets closed. */
    static <T> void open(
            String kind,
            Plugin plugin,
            String operation,
            Settings settings,
            Function<Settings, T> opener,
            Map<String, T> opened) {
        run(
                kind,
                plugin,
                operation,
                () -> {
                    T instance = Objects.requireNonNull(opener.apply(settings), "it returned null");
                    opened.put(plugin.name(), instance);
                    settings.rejectUnknown();
                    return instance;
                });
    }

    /**
     * Runs a call whose {@link IllegalArgumentException} reports a bad setting to the operator.
     *
     * @throws ConfigException if the plugin rejects a setting or fails unexpectedly
     */
    public static <T> T configure(String kind, Plugin plugin, Supplier<T> call) {
        try {
            return Objects.requireNonNull(call.get(), "it returned null");
        } catch (IllegalArgumentException | DiscoveryException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        } catch (Throwable e) {
            throw pluginFailure(kind, plugin, "read its settings", e);
        }
    }

    /**
     * Returns whether an exception is a {@code Settings} validation error for this plugin, based on
     * its message.
     */
    private static boolean isSettingsError(Throwable thrown, Plugin plugin) {
        // A decorated store passes its settings to the backend.
        String name = StorageName.parse(plugin.name()).backend();
        return thrown instanceof IllegalArgumentException
                && thrown.getMessage() != null
                && Pattern.compile(" " + Pattern.quote(name) + "(:| has no) setting ")
                        .matcher(thrown.getMessage())
                        .find();
    }

    private static ConfigException pluginFailure(
            String kind, Plugin plugin, String operation, Throwable thrown) {
        LOG.log(
                System.Logger.Level.DEBUG,
                "plugin failed",
                LogFields.of("plugin", plugin.name(), "stacktrace", stackTrace(thrown)));
        PluginOrigin origin =
                PluginOrigin.ofInstance(
                        plugin instanceof DecoratedStorageProvider decorated
                                ? decorated.decorator()
                                : plugin);
        return new ConfigException(
                "%s plugin \"%s\" (version %s, %s) cannot %s: %s"
                        .formatted(
                                kind,
                                plugin.name(),
                                origin.version(),
                                origin.location(),
                                operation,
                                LinkageErrors.describeWithRemedy(
                                        thrown,
                                        "see the plugin's documentation, or choose another plugin")),
                thrown);
    }

    private static String stackTrace(Throwable thrown) {
        StringWriter trace = new StringWriter();
        thrown.printStackTrace(new PrintWriter(trace));
        return trace.toString().stripTrailing();
    }
}
