package io.quorate.engine.server.bootstrap;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.backup.capture.ContinuousBackup;
import io.quorate.engine.server.network.ServerTls;

import java.io.IOException;

/**
 * Keeps a member without data from founding a cluster while its backup has a history. Its volume is
 * then probably missing, and the new cluster would have no keys and no authentication.
 */
public final class LostVolumeCheck {
    private LostVolumeCheck() {}

    /**
     * Checks an initial member with an empty data directory.
     *
     * @throws ConfigException if the backup has a history or cannot be listed, unless the member is
     *     only late for a cluster that is already running
     */
    public static void run(ContinuousBackup backup, InitialMembership membership, ServerTls tls) {
        String problem;
        try {
            if (!backup.holdsHistory()) return;
            problem =
                    "the backup at --backup-url holds a history; mount the member's volume, or restore the backup with \"etcdutl backups restore\". To start an empty cluster, use another --backup-url";
        } catch (IOException e) {
            problem =
                    "the backup at --backup-url cannot be checked for the data of an earlier cluster (%s); make the backup store reachable, and start again"
                            .formatted(e.getMessage());
        }
        // Asked last, because the other members may have begun the history just now.
        if (ClusterJoiner.isAnyPeerRunning(membership, tls)) return;
        throw new ConfigException("the data directory is empty, but " + problem);
    }
}
