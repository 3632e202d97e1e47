package io.quorate.engine.server;

import static io.quorate.engine.settings.MemberSettings.WAL_DIR;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.FileErrors;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.offline.RestoredMember;
import io.quorate.engine.server.offline.SnapshotRestore;
import io.quorate.engine.server.process.ResourceLimits;
import io.quorate.engine.server.storage.StagedDataDirectory;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;

/** Runs a {@link SnapshotRestore} for the member that a configuration describes. */
public final class EmbeddedRestore {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private EmbeddedRestore() {}

    /**
     * Creates the data directory, and blocks until it is durable.
     *
     * @param tokenSuffix is appended to the cluster token, and so changes the IDs
     * @throws ConfigException if the members are unknown, or the file or a directory is unsuitable
     * @throws StorageException if the file is corrupt, or a store cannot be written
     */
    public static void run(ServerConfig config, Path snapshot, String tokenSuffix) {
        try (MemberScope scope = ResourceLimits.scopeOf(config)) {
            var _ = scope.start(() -> restore(config, snapshot, tokenSuffix));
        }
    }

    private static RestoredMember restore(ServerConfig config, Path snapshot, String tokenSuffix) {
        requireNoData(config);
        try {
            requireSnapshot(snapshot);
            RestoredCluster cluster = RestoredCluster.discover(config);
            var member =
                    new RestoredMember(
                            OptionalLong.empty(),
                            cluster.localName(),
                            cluster.localPeerUrls(),
                            cluster.initialCluster(),
                            cluster.token() + tokenSuffix,
                            config.dataDir(),
                            config.get(WAL_DIR),
                            config.storage());
            var _ =
                    SnapshotRestore.run(
                            new SnapshotRestore.Request(snapshot, false, member),
                            (message, fields) ->
                                    LOG.log(System.Logger.Level.INFO, message, fields));
            return member;
        } catch (IOException e) {
            throw new ConfigException("cannot read " + snapshot + ": " + FileErrors.reason(e), e);
        }
    }

    /** Unlike the message of {@code etcdutl}, this one names the next step. */
    private static void requireNoData(ServerConfig config) {
        if (StagedDataDirectory.isIncomplete(config.dataDir())) return;
        StagedDataDirectory.findNonEmptyTarget(config.dataDir(), config.get(WAL_DIR))
                .ifPresent(directory -> {
                    throw new ConfigException(
                            directory
                                    + " is not empty; stop the member, and move that directory elsewhere");
                });
    }

    private static void requireSnapshot(Path snapshot) throws IOException {
        if (Files.isDirectory(snapshot) || Files.size(snapshot) == 0) throw notASnapshot(snapshot);
        try (BoltFile file = BoltFile.open(snapshot)) {
            if (file.storedDigest().isEmpty()) throw notASnapshot(snapshot);
        }
    }

    private static ConfigException notASnapshot(Path path) {
        return new ConfigException(
                path + " is not a complete snapshot; use a file that saveSnapshot has written");
    }
}
