package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.proto.AlarmMember;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmType;
import io.quorate.engine.node.Node;
import io.quorate.testing.CapturedLog;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Compares what an application learns from Java with what a probe learns over HTTP. */
class HealthIT extends MemberTestBase {
    private final String probeUrl = freeUrl();

    @Test
    void memberWithoutQuorumIsLiveButNotReady() throws IOException {
        QuorateServer server = start(clusterMember(0).set("listen-metrics-urls", probeUrl));

        assertProbes(server, "the member is starting");

        start(clusterMember(1));
        awaitReadiness(server);
        assertProbes(server, "");
    }

    @Test
    void learnerIsReadyOnlyAfterItsPromotion() throws IOException {
        try (Client client = start(member(0)).client(CLIENT)) {
            long id = client.cluster().add(List.of(peerUrls.get(1)), true).getMember().getID();
            QuorateServer learner =
                    start(
                            member(1)
                                    .set(
                                            "initial-cluster",
                                            "m0=%s,m1=%s".formatted(peerUrls.toArray()))
                                    .set("initial-cluster-state", "existing")
                                    .set("listen-metrics-urls", probeUrl));
            learner.ready().join();

            assertProbes(learner, "non_learner failed");

            Wait.retry(StatusRuntimeException.class, () -> client.cluster().promote(id));
            awaitReadiness(learner);
        }
    }

    @Test
    void alarmsAreVisibleAndOnlyCorruptionEndsReadiness() throws IOException {
        QuorateServer server = start(member(0).set("listen-metrics-urls", probeUrl));
        server.ready().join();
        assertEquals(List.of(), server.alarms());

        raise(server, AlarmType.NOSPACE);
        assertEquals(
                List.of(AlarmType.NOSPACE),
                server.alarms().stream().map(AlarmMember::getAlarm).toList());
        assertEquals(server.leadership().memberId(), server.alarms().getFirst().getMemberID());
        assertProbes(server, "");

        raise(server, AlarmType.CORRUPT);
        assertProbes(server, "alarm activated: CORRUPT");
    }

    @Test
    @Tag("ci")
    void instanceThatWaitsForItsPeersSaysSo() throws IOException {
        resize(3);
        QuorateServer server = start(automaticMember(0).set("listen-metrics-urls", probeUrl));
        Wait.until(() -> server.metrics().contains("{activity=\"waiting_for_peers\"} 1"));

        assertProbes(server, "waiting for");
        assertEquals(List.of(), server.alarms());
    }

    @Test
    void stoppedMemberIsNeitherLiveNorReady() {
        var node = new CompletableFuture<Node>();
        var server = new QuorateServer(member(0).loadConfig(), node::complete, List.of());
        server.ready().join();
        assertTrue(server.metrics().contains("\netcd_server_has_leader 1\n"));

        try (var log = new CapturedLog("io.quorate.server")) {
            node.join().fail(new IllegalStateException("thrown by the test"));
            assertThrows(CompletionException.class, server.terminated()::join);
            assertTrue(log.contains("the member has stopped after a fatal error"));
        }

        for (Health health : List.of(server.liveness(), server.readiness())) {
            assertFalse(health.ok());
            assertTrue(health.reason().contains("thrown by the test"), health::toString);
        }
        assertFails(StatusRuntimeException.class, "thrown by the test", () -> get(server));
        assertEquals("", server.metrics());
        assertEquals(List.of(), server.alarms());
    }

    @Test
    void deadThreadOfTheMemberFailsItsHealth() throws IOException {
        QuorateServer server = start(clusterMember(0).set("listen-metrics-urls", probeUrl));
        assertProbes(server, "the member is starting");

        // These threads do not expect an interrupt.
        Wait.until(() -> {
            Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().startsWith("peer-to-"))
                    .forEach(Thread::interrupt);
            return !server.liveness().ok();
        });

        assertTrue(server.liveness().reason().contains("the background task peer-to-"));
        assertTrue(httpGet("/livez").startsWith("HTTP/1.1 503"));
        assertTrue(httpGet("/health?serializable=true").startsWith("HTTP/1.1 503"));
    }

    @Test
    void deadThreadOfTheApplicationDoesNotCount() throws Exception {
        var started = new CompletableFuture<Thread>();
        Runnable failing =
                () -> {
                    throw new IllegalStateException("thrown by the test");
                };
        // The callback runs on a thread of the member, whose scope the new thread inherits.
        try (var server =
                new QuorateServer(
                        member(0).loadConfig(),
                        _ -> started.complete(Thread.ofPlatform().start(failing)),
                        List.of())) {
            started.join().join();

            assertEquals(new Health(true, ""), server.liveness());
        }
    }

    @Test
    void interruptedCallerDoesNotHarmTheMember() {
        QuorateServer server = start(member(0));
        put(server, "value");

        for (Runnable call :
                List.<Runnable>of(
                        server::readiness, server::liveness, server::alarms, server::metrics)) {
            Thread.currentThread().interrupt();
            try {
                call.run();
            } catch (CancellationException e) {
                // Unless the result was there first.
            }
            assertTrue(Thread.interrupted());
        }

        put(server, "other");
        assertTrue(server.readiness().ok());
    }

    private static void raise(QuorateServer server, AlarmType type) {
        try (Client client = server.client(CLIENT)) {
            client.maintenance()
                    .alarm(
                            AlarmRequest.newBuilder()
                                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                                    .setMemberID(server.leadership().memberId())
                                    .setAlarm(type)
                                    .build());
        }
    }

    /** Asserts that the member is live, and is unready for a reason unless that is empty. */
    private void assertProbes(QuorateServer server, String reason) throws IOException {
        assertEquals(new Health(true, ""), server.liveness());
        assertTrue(httpGet("/livez").startsWith("HTTP/1.1 200"));
        Health readiness = server.readiness();
        assertEquals(reason.isEmpty(), readiness.ok(), readiness::toString);
        assertTrue(readiness.reason().contains(reason), readiness::toString);
        String response = httpGet("/readyz");
        assertTrue(response.startsWith(reason.isEmpty() ? "HTTP/1.1 200" : "HTTP/1.1 503"));
        assertTrue(response.contains(reason), response);
    }

    private String httpGet(String path) throws IOException {
        URI url = URI.create(probeUrl);
        try (var socket = new Socket(url.getHost(), url.getPort())) {
            String request = "GET " + path + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
