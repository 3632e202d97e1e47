package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Runs the npm package {@code etcd3} (KV, transactions, watches, leases, locks, elections and
 * maintenance) against Quorate and etcd, and compares the output.
 */
@Tag("nightly")
final class NodeClientIT {
    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("TX-01")
    @Tag("WA-14")
    @Tag("WA-15")
    @Tag("LE-07")
    @Tag("LE-10")
    @Tag("MA-16")
    void nodeClientOutputMatchesEtcd() {
        Path script = NodeScripts.install("session.js");
        String expected = runSession(script, members.start("etcd", Binaries.etcd37()));
        assertEquals(expected, runSession(script, members.start("quorate", Binaries.quorate())));
    }

    private static String runSession(Path script, Member member) {
        Exec.Result result =
                Exec.run(
                        List.of("node", script.toString(), "http://" + member.endpoint()),
                        Map.of(),
                        "");
        assertEquals(0, result.exitCode(), result.stdout() + result.stderr());
        return result.stdout();
    }
}
