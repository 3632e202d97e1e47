package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.FaultInjectingCluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.TcpProxy;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.List;

/**
 * Checks that the faults of the fixture reach a member. A test could otherwise pass without any.
 */
@Tag("ci")
final class FaultInjectingClusterIT {
    @RegisterExtension final Members members = Members.perTest();

    @Test
    void memberCanLoseAResponseBeFrozenAndBeCutOff() {
        try (var cluster = new FaultInjectingCluster(members, "tcp", List.of("file", "file"))) {
            Member member = cluster.members().getFirst();
            TcpProxy proxy = cluster.clientProxy(member);

            proxy.responses().drop();
            Wait.until(() -> {
                assertNotEquals(0, putWithinASecond(proxy.endpoint()).exitCode());
                return member.etcdctl("get", "key").stdout().equals("key\nvalue\n");
            });

            member.pause();
            assertTrue(FaultInjectingCluster.status(member).isEmpty());
            member.resume();

            cluster.network().isolate(member);
            assertNotEquals(0, putWithinASecond("http://" + member.endpoint()).exitCode());
            Wait.until(() -> member.metric("etcd_server_has_leader") == 0);
            cluster.network().heal();
            Wait.until(() -> member.metric("etcd_server_has_leader") == 1);
        }
    }

    /** Uses HTTP/1.1, because a gRPC client sends no request before the server has greeted it. */
    private static Exec.Result putWithinASecond(String url) {
        String body = "{\"key\":\"a2V5\",\"value\":\"dmFsdWU=\"}";
        return Exec.run("curl", "-fsS", "--max-time", "1", url + "/v3/kv/put", "-d", body);
    }
}
