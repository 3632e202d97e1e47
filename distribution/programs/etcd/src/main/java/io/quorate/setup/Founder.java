package io.quorate.setup;

import static io.quorate.engine.settings.BackupSettings.BACKUP_URL;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_STATE;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.ObservabilitySettings.ENABLE_LOG_ROTATION;
import static io.quorate.engine.settings.ObservabilitySettings.LOG_LEVEL;
import static io.quorate.engine.settings.ObservabilitySettings.LOG_OUTPUTS;
import static io.quorate.engine.settings.PolicySettings.AUDIT_LOG;
import static io.quorate.engine.settings.PolicySettings.AUDIT_LOG_CALLS;
import static io.quorate.engine.settings.PolicySettings.AUDIT_LOG_ROTATION_CONFIG_JSON;
import static io.quorate.engine.settings.PolicySettings.AUDIT_PLUGIN;
import static io.quorate.engine.settings.PolicySettings.AUDIT_SETTING;
import static io.quorate.engine.settings.PolicySettings.MEMORY_LIMIT;
import static io.quorate.engine.settings.PolicySettings.STORAGE_NATIVE_MEMORY;
import static io.quorate.engine.settings.SecuritySettings.ROOT_PASSWORD;
import static io.quorate.server.config.EnvironmentVariables.variableName;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.Platform;
import io.quorate.api.common.Product;
import io.quorate.cli.flag.UsageException;
import io.quorate.engine.server.StartException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.settings.Setting;
import io.quorate.etcd.logging.Log;
import io.quorate.server.config.CommandLine;
import io.quorate.server.config.ConfigLoader;
import io.quorate.server.internal.RunningServer;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/**
 * Creates the data of a cluster's first member. The member runs once in this process, and enables
 * authentication before it serves a client.
 */
final class Founder {
    private static final int RANDOM_BYTES = 32;

    /** Root must not create the files that the member's user will write, and has its own heap. */
    private static final List<Setting<?>> WRITERS_AND_LIMITS =
            List.of(
                    LOG_OUTPUTS,
                    ENABLE_LOG_ROTATION,
                    AUDIT_LOG,
                    AUDIT_LOG_CALLS,
                    AUDIT_LOG_ROTATION_CONFIG_JSON,
                    AUDIT_PLUGIN,
                    AUDIT_SETTING,
                    BACKUP_URL,
                    MEMORY_LIMIT,
                    STORAGE_NATIVE_MEMORY);

    private Founder() {}

    /** Returns a random secret of 64 hexadecimal digits. */
    static String newSecret() {
        var bytes = new byte[RANDOM_BYTES];
        new SecureRandom().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /** Creates the data, or completes it after an interruption. */
    static void found(Host host, Optional<Path> snapshot) throws IOException {
        Path data = host.dataDirectory();
        DurableFiles.createDirectories(data, Platform.ownerOnlyDirectory());
        if (host.service().isPresent()) host.service().get().takeData(data);
        if (snapshot.isPresent() && !host.hasData()) {
            Subprocess.run(
                    host.home().resolve("bin").resolve(Product.CURRENT.offlineTool()),
                    "snapshot",
                    "restore",
                    snapshot.get().toAbsolutePath(),
                    "--data-dir=" + data,
                    "--name=" + host.variable(NAME),
                    "--initial-advertise-peer-urls=" + host.peerUrl(),
                    "--initial-cluster=" + host.variable(INITIAL_CLUSTER),
                    "--initial-cluster-token=" + host.variable(INITIAL_CLUSTER_TOKEN));
        }
        try (RunningServer server = RunningServer.start(configuration(host), _ -> {})) {
            server.ready().join();
        } catch (CompletionException | StartException | StorageException e) {
            Throwable cause =
                    e instanceof CompletionException && e.getCause() != null ? e.getCause() : e;
            throw new ConfigException("cannot create the member's data: " + cause.getMessage(), e);
        }
        if (host.service().isPresent()) host.service().get().handOverData(data);
    }

    private static ServerConfig configuration(Host host) {
        Map<String, String> variables = host.variables();
        variables.put(variableName(INITIAL_CLUSTER_STATE), "new");
        // This random password is discarded. The administrator uses a client certificate.
        variables.putIfAbsent(variableName(ROOT_PASSWORD), newSecret());
        variables.put(variableName(LOG_LEVEL), "error");
        // These replace the defaults of a custom distribution.
        Map<Setting<?>, String> standardDefaults = new HashMap<>();
        for (Setting<?> flag : WRITERS_AND_LIMITS) {
            variables.remove(variableName(flag));
            standardDefaults.put(flag, flag.defaultValue());
        }
        List<String> flags = SystemdService.daemonArguments(variables);
        Log.process()
                .configure(
                        new Log.Settings(Log.Level.ERROR, Log.Format.JSON),
                        List.of(),
                        Optional.empty());
        try {
            return new ConfigLoader(variables, Optional.of(host.home()), Log.process(), false)
                    .load(flags, CommandLine.parse(flags).withDefaults(standardDefaults));
        } catch (UsageException e) {
            throw new ConfigException(
                    "invalid DAEMON_ARGS in %s: %s".formatted(host.configFile(), e.getMessage()),
                    e);
        }
    }
}
