package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class SharedSecretIT extends MemberTestBase {
    @Test
    void unauthenticatedListenerBeyondLoopbackIsRefused() throws Exception {
        for (QuorateServer.Builder builder :
                new QuorateServer.Builder[] {member(0), automaticMember(1)}) {
            builder.set("listen-peer-urls", "http://0.0.0.0:0");
            assertFails(
                    RuntimeException.class, "does not authenticate peers", () -> start(builder));
        }
    }

    @Test
    void membersWithOnlyASecretFormACluster() {
        peerUrls.forEach(url -> {
            int index = peerUrls.indexOf(url);
            String secure = url.replace("http", "https");
            start(
                    member(index)
                            .set("listen-peer-urls", secure)
                            .set("initial-advertise-peer-urls", secure)
                            .set(
                                    "initial-cluster",
                                    "m0=%s,m1=%s,m2=%s"
                                            .formatted(peerUrls.toArray())
                                            .replace("http", "https"))
                            .set("membership-secret", "s".repeat(32)));
        });
        servers.forEach(MemberTestBase::awaitReadiness);
        put(servers.getFirst(), "value");
        assertEquals("value", get(servers.getLast()));
    }
}
