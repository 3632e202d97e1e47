package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.CompactedException;
import io.quorate.api.client.FencedLock;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.proto.ResponseHeader;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;

/** Restores snapshots through the builder. */
class RestoreIT extends MemberTestBase {
    private final Instant now = Instant.now();

    /** The revision of the last write of the original cluster. */
    private long lastRevision;

    @Test
    void restoredClusterHasTheDataAndHigherRevisions() throws IOException {
        Path snapshot = snapshotOf("saved");

        for (int index : List.of(0, 1)) clusterMember(index).restore(snapshot);
        start(clusterMember(0));
        QuorateServer server = start(clusterMember(1));

        assertEquals("saved", get(server));
        try (Client client = server.client(CLIENT);
                FencedLock lock = client.lock("lock")) {
            assertTrue(lock.fencingToken() > lastRevision);
            assertThrows(CompactedException.class, () -> client.watchPrefix("", 2).next());
        }
    }

    @Test
    @Tag("ci")
    void eachRestoreHasAHigherRevisionWhateverTheRecoveryTime() throws IOException {
        Path older = snapshotOf("older");
        Path newer = snapshotOf("newer");
        ResponseHeader first = restoredHeader(newer, now);
        ResponseHeader sameTime = restoredHeader(newer, now);
        ResponseHeader earlierTime = restoredHeader(newer, now.minus(Duration.ofDays(2)));
        ResponseHeader otherSnapshot = restoredHeader(older, now);

        assertTrue(sameTime.getRevision() > first.getRevision());
        assertTrue(earlierTime.getRevision() > sameTime.getRevision());
        assertTrue(otherSnapshot.getRevision() > earlierTime.getRevision());
        assertEquals(first.getClusterId(), sameTime.getClusterId());
        assertNotEquals(first.getClusterId(), earlierTime.getClusterId());
        assertNotEquals(first.getClusterId(), otherSnapshot.getClusterId());
    }

    @Test
    @Tag("ci")
    void snapshotWithoutAQuorumFailsAndKeepsThePrivateFile() throws IOException {
        Path file = directory.resolve("backup.db");
        QuorateServer other = start(clusterMember(0));
        QuorateServer server = start(clusterMember(1));
        put(server, "saved");
        try (Client client =
                server.client(CLIENT.toBuilder().retryTimeout(Duration.ofMillis(1)).build())) {
            client.maintenance().saveSnapshot(file);
            byte[] saved = Files.readAllBytes(file);
            other.closeWithoutLeadershipTransfer();

            assertThrows(
                    RequestFailedException.class, () -> client.maintenance().saveSnapshot(file));
            assertArrayEquals(saved, Files.readAllBytes(file));
        }
        var view = Files.getFileAttributeView(file, PosixFileAttributeView.class);
        if (view != null) {
            assertEquals(
                    "rw-------",
                    PosixFilePermissions.toString(view.readAttributes().permissions()));
        }
    }

    @Test
    void failedRestoreChangesNothing() throws IOException {
        Path snapshot = snapshotOf("saved");
        byte[] bytes = Files.readAllBytes(snapshot);
        Path truncated =
                Files.write(
                        directory.resolve("truncated"), Arrays.copyOf(bytes, bytes.length - 32));
        bytes[bytes.length - 1] ^= 1;
        Path corrupt = Files.write(directory.resolve("corrupt"), bytes);

        assertRefused("no such file", member(0), directory.resolve("missing"));
        assertRefused("not a complete snapshot", member(0), directory);
        assertRefused("not a complete snapshot", member(0), truncated);
        assertRefused("is corrupt", member(0), corrupt);
        assertRefused(
                "unknown discovery plugin", member(0).set("discovery-plugin", "absent"), snapshot);
        resize(1);
        assertRefused("not among the 1 desired", automaticMember(1), snapshot);

        member(0).restore(snapshot);
        QuorateServer server = start(member(0));
        put(server, "newer");
        assertRefused("move that directory", member(0), snapshot);
        assertEquals("newer", get(server));
    }

    private void assertRefused(String text, QuorateServer.Builder builder, Path snapshot) {
        assertFails(IllegalStateException.class, text, () -> builder.restore(snapshot));
    }

    /** Returns a snapshot with a value, of a cluster that has then gone on. */
    private Path snapshotOf(String value) throws IOException {
        Path snapshot = directory.resolve(value + ".db");
        try (QuorateServer server = withNewDirectory().start();
                Client client = server.client(CLIENT)) {
            put(server, value);
            client.maintenance().saveSnapshot(snapshot);
            for (int i = 0; i < 5; i++) put(server, "lost");
            lastRevision = client.maintenance().status().getHeader().getRevision();
        }
        return snapshot;
    }

    private ResponseHeader restoredHeader(Path snapshot, Instant time) throws IOException {
        QuorateServer.Builder builder = withNewDirectory();
        builder.restore(snapshot, time);
        try (QuorateServer server = builder.start();
                Client client = server.client(CLIENT)) {
            return client.maintenance().status().getHeader();
        }
    }

    private QuorateServer.Builder withNewDirectory() throws IOException {
        return member(0).set("data-dir", Files.createTempDirectory(directory, "data"));
    }
}
