package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.List;
import java.util.Map;

/** Tests the common mistakes that Quorate's etcdctl catches, unlike etcd's. */
@Tag("ci")
final class EtcdctlMistakesIT {
    @RegisterExtension final Members members = Members.perTest();

    @Test
    void getOfAKeyThatOnlyV2HasNamesBothApis() {
        Member member = members.start("m", Binaries.quorate());
        assertEquals(0, run(member, "", "set /dir/message Hello").exitCode());

        Exec.Result ambiguous = run(member, "", "get /dir/message");
        assertEquals(1, ambiguous.exitCode(), ambiguous::toString);
        assertTrue(
                ambiguous.stderr().matches("(?s).*ETCDCTL_API=2.*ETCDCTL_API=3.*"),
                ambiguous::toString);
        for (Exec.Result empty :
                List.of(
                        run(member, "3", "get /dir/message"),
                        run(member, "", "get /dir"),
                        run(member, "", "get /missing"))) {
            assertEquals(0, empty.exitCode(), empty::toString);
            assertEquals("", empty.stdout());
        }
    }

    private static Exec.Result run(Member member, String api, String arguments) {
        return Exec.run(List.of("sh", "-c", etcdctl(arguments)), environment(member, api), "");
    }

    private static String etcdctl(String arguments) {
        return "\"$PROGRAM\" " + arguments;
    }

    private static Map<String, String> environment(Member member, String api) {
        return Map.of(
                "PROGRAM", Binaries.quorateEtcdctl().toString(),
                "ETCDCTL_API", api,
                "ETCDCTL_ENDPOINTS", member.endpoint(),
                "ETCDCTL_DIAL_TIMEOUT", "60s",
                "ETCDCTL_COMMAND_TIMEOUT", "60s");
    }
}
