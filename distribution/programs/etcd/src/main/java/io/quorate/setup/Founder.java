package io.quorate.setup;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.Platform;
import io.quorate.cli.flag.UsageException;
import io.quorate.engine.server.StartException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.etcd.logging.Log;
import io.quorate.server.config.CommandLine;
import io.quorate.server.config.ConfigLoader;
import io.quorate.server.internal.RunningServer;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/**
 * Creates the data of a cluster's first member. The member runs once in this process, and enables
 * authentication before it serves a client.
 */
final class Founder {
    private static final int RANDOM_BYTES = 32;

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
                    host.home().resolve("bin/etcdutl"),
                    "snapshot",
                    "restore",
                    snapshot.get().toAbsolutePath(),
                    "--data-dir=" + data,
                    "--name=" + host.variable("ETCD_NAME"),
                    "--initial-advertise-peer-urls=" + host.peerUrl(),
                    "--initial-cluster=" + host.variable("ETCD_INITIAL_CLUSTER"),
                    "--initial-cluster-token=" + host.variable(Host.CLUSTER_TOKEN));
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
        variables.put("ETCD_INITIAL_CLUSTER_STATE", "new");
        // This random password is discarded. The administrator uses a client certificate.
        variables.putIfAbsent("ETCD_ROOT_PASSWORD", newSecret());
        variables.put("ETCD_LOG_LEVEL", "error");
        // Root must not create the files that the member's user will write.
        variables
                .keySet()
                .removeIf(name ->
                        name.matches(
                                "ETCD_(LOG_OUTPUTS|ENABLE_LOG_ROTATION|AUDIT_.*|BACKUP_URL|MEMORY_LIMIT)"));
        List<String> flags =
                Stream.of(variables.getOrDefault("DAEMON_ARGS", "").split("\\s+"))
                        .filter(flag -> !flag.isEmpty())
                        .toList();
        Log.process()
                .configure(
                        new Log.Settings(Log.Level.ERROR, Log.Format.JSON),
                        List.of(),
                        Optional.empty());
        try {
            return new ConfigLoader(variables, Optional.of(host.home()), Log.process(), false)
                    .load(flags, CommandLine.parse(flags));
        } catch (UsageException e) {
            throw new ConfigException(
                    "invalid DAEMON_ARGS in %s: %s".formatted(host.configFile(), e.getMessage()),
                    e);
        }
    }
}
