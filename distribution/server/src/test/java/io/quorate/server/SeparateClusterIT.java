package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.api.client.Client;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Starts the data of a single-member cluster with a list of three members. */
class SeparateClusterIT extends MemberTestBase {
    private static final String WAY_OUT = "list only this member in --initial-cluster";

    @ParameterizedTest
    @ValueSource(strings = {"new", "existing"})
    void dataFromAStartWithAnotherPeerUrlIsRefusedAndKept(String state) {
        writeAndStop(unconfigured(0));

        assertRefused(clusterMember(0).set("initial-cluster-state", state));

        assertEquals("kept", get(start(member(0))));
    }

    @Test
    void restoreWithoutMemberFlagsIsRefused() throws IOException {
        unconfigured(0).restore(snapshot());

        assertRefused(clusterMember(0));
    }

    @Test
    void onlyOneOfSeveralSingleMembersWithTheirOwnUrlsServes() {
        for (int index : List.of(0, 1)) writeAndStop(member(index));

        assertEquals("kept", get(start(clusterMember(0))));
        assertRefused(clusterMember(1));
    }

    @Test
    void otherListedMembersDoNotFormAClusterBesideARunningSingleMember() {
        writeAndStop(member(0));
        QuorateServer single = start(clusterMember(0));
        for (int index : List.of(1, 1, 2)) {
            assertFails(
                    IllegalStateException.class,
                    "already runs a single-member cluster",
                    () -> start(clusterMember(index)));
        }
        assertEquals("kept", get(single));
    }

    @Test
    void restoredMemberGrowsToItsListAndShrinksAgain() throws IOException {
        member(0).restore(snapshot());
        String two = "m0=%s,m1=%s".formatted(peerUrls.toArray());
        QuorateServer first = start(member(0).set("initial-cluster", two));
        try (Client client = first.client(CLIENT)) {
            long id = client.cluster().add(List.of(peerUrls.get(1)), true).getMember().getID();
            QuorateServer second =
                    start(
                            member(1)
                                    .set("initial-cluster", two)
                                    .set("initial-cluster-state", "existing"));
            second.ready().join();
            client.cluster().remove(id);
            second.closeWithoutLeadershipTransfer();
        }
        first.close();

        // The host of the removed member now serves another cluster.
        start(member(1).set("data-dir", directory.resolve("other")));
        assertEquals("kept", get(start(member(0).set("initial-cluster", two))));
    }

    @Test
    void forcedStartAllowsThePeerUrlToBeCorrected() {
        writeAndStop(unconfigured(0));

        try (QuorateServer forced = start(clusterMember(0).set("force-new-cluster", true));
                Client client = forced.client(CLIENT)) {
            long id = client.cluster().list(true).getMembers(0).getID();
            client.cluster().update(id, List.of(peerUrls.getFirst()));
        }

        assertEquals("kept", get(start(clusterMember(0))));
    }

    private QuorateServer.Builder unconfigured(int index) {
        return member(index)
                .set("name", "default")
                .set("initial-advertise-peer-urls", "http://localhost:2380");
    }

    private void writeAndStop(QuorateServer.Builder builder) {
        try (QuorateServer server = start(builder)) {
            put(server, "kept");
        }
    }

    private Path snapshot() throws IOException {
        Path file = directory.resolve("snapshot.db");
        try (QuorateServer server = start(member(2));
                Client client = server.client(CLIENT)) {
            put(server, "kept");
            client.maintenance().saveSnapshot(file);
        }
        return file;
    }

    private void assertRefused(QuorateServer.Builder builder) {
        assertFails(IllegalStateException.class, WAY_OUT, () -> start(builder));
    }
}
