package io.quorate.engine.server.offline;

import io.quorate.engine.server.config.ServerConfig;

import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The member of a new cluster that a restore creates.
 *
 * @param revisionBump 0 to keep the revision, the history and the leases. Otherwise the cluster
 *     raises its revision to the clock when it starts, and at least by this positive amount
 * @param name the member name
 * @param peerUrls the member's peer URLs, comma-separated
 * @param initialCluster all members of the new cluster, as for {@code --initial-cluster}
 * @param token distinguishes clusters with the same URLs
 * @param dataDir the data directory to create; must be empty or absent
 * @param walDir a separate WAL directory, if any; must be absent
 * @param storage the plugins for the log and the state store
 */
public record RestoredMember(
        OptionalLong revisionBump,
        String name,
        String peerUrls,
        String initialCluster,
        String token,
        Path dataDir,
        Optional<Path> walDir,
        ServerConfig.Storage storage) {}
