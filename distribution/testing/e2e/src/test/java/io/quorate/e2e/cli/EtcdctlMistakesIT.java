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

import java.util.HashMap;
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

    @Test
    void rangeDeletionAsksOnATerminal() {
        Member member = members.start("m", Binaries.quorate());
        for (String key : List.of("app/old site", "b", "c", "z")) member.etcdctl("put", key, "v");

        Exec.Result declined = runOnTerminal(member, "del app/old site", "\n");
        assertEquals(1, declined.exitCode(), declined::toString);
        assertTrue(declined.stdout().contains("Delete 3 keys in the range"), declined::toString);
        assertEquals("1", runOnTerminal(member, "del --range b c", "").stdout().strip());
        Exec.Result accepted = runOnTerminal(member, "del app/old site", "y\n");
        assertTrue(accepted.stdout().contains("Delete 2 keys in the range"), accepted::toString);
        assertEquals("z\nv\n", member.etcdctl("get", "", "--prefix").stdout());
    }

    private static Exec.Result runOnTerminal(Member member, String arguments, String input) {
        return Exec.run(
                List.of("script", "-qec", etcdctl(arguments), "/dev/null"),
                environment(member, ""),
                input);
    }

    private static Exec.Result run(Member member, String api, String arguments) {
        return Exec.run(List.of("sh", "-c", etcdctl(arguments)), environment(member, api), "");
    }

    private static String etcdctl(String arguments) {
        return "\"$PROGRAM\" " + arguments;
    }

    private static Map<String, String> environment(Member member, String api) {
        Map<String, String> variables = new HashMap<>();
        variables.put("PROGRAM", Binaries.quorateEtcdctl().toString());
        variables.put("ETCDCTL_ENDPOINTS", member.endpoint());
        variables.put("ETCDCTL_DIAL_TIMEOUT", "60s");
        variables.put("ETCDCTL_COMMAND_TIMEOUT", "60s");
        if (!api.isEmpty()) variables.put("ETCDCTL_API", api);
        return variables;
    }
}
