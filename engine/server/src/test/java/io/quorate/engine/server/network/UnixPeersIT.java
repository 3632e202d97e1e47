package io.quorate.engine.server.network;

import static io.quorate.engine.settings.SecuritySettings.PEER_AUTO_TLS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.engine.server.ClusterTestBase;
import io.quorate.engine.server.LiveMember;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

import javax.net.ssl.SSLException;

/** Tests members whose peer URLs are Unix domain sockets. */
@Tag("ci")
final class UnixPeersIT extends ClusterTestBase {
    /** Joining and lease queries use the peer HTTP endpoints rather than Raft messages. */
    @ParameterizedTest
    @CsvSource({"unix, tcp, tcp", "unixs, tcp, tcp", "unixs, http2, http2", "unixs, http2, tcp"})
    @Tag("HT-24")
    @Tag("TL-17")
    void memberJoinsReplicatesAndForwardsLeaseQueries(
            String scheme, String firstTransport, String secondTransport) throws Exception {
        transport = firstTransport;
        Path firstSocketFile = directory.resolve("localhost:1");
        peerUrlsByName.put("a", MemberUrl.parse(scheme + "://" + firstSocketFile));
        LiveMember first = startAndAwaitReady("a", false);
        long leaseId =
                first.leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
        peerUrlsByName.put("b", MemberUrl.parse(scheme + "://" + directory.resolve("localhost:2")));
        retryChange(() -> addMember(first, peerUrlsByName.get("b").text()));

        transport = secondTransport;
        LiveMember second = startAndAwaitReady("b", true);
        put(second, "k", "v");

        assertEquals("v", get(first, "k"));
        var request = LeaseTimeToLiveRequest.newBuilder().setID(leaseId).build();
        for (LiveMember server : List.of(first, second)) {

            assertEquals(
                    600,
                    retryUnavailable(() -> server.leases.leaseTimeToLive(request)).getGrantedTTL());
        }
        try (var untrustedClient = new HttpClient(TlsLayer.DEFAULT, Duration.ofSeconds(60), 1)) {
            Request versionRequest = Request.of("GET", "/version", Duration.ofSeconds(60));
            if (scheme.equals("unixs")) {
                assertThrows(
                        SSLException.class,
                        () -> untrustedClient.send(peerUrlsByName.get("a"), versionRequest));
            } else {
                assertEquals(
                        200,
                        untrustedClient.send(peerUrlsByName.get("a"), versionRequest).status());
            }
        }
        first.close();
        assertFalse(Files.exists(firstSocketFile));
    }

    private LiveMember startAndAwaitReady(String name, boolean joinExisting) throws Exception {
        return start(
                        config(name, name, joinExisting)
                                .with(PEER_AUTO_TLS, peerUrlsByName.get(name).isSecure()))
                .awaitReady();
    }
}
