package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;

/** Tests commands that {@code etcdutl} does not have. */
@Tag("ci")
final class EtcdutlUsageIT {
    /** etcd's documentation lists these commands, but its binary does not implement them. */
    @ParameterizedTest
    @ValueSource(strings = {"list-bucket", "iterate-bucket", "hash"})
    @Tag("UT-12")
    void documentedButMissingCommandsFailAsInEtcd(String command) {
        Exec.Result etcd =
                Exec.run(List.of(Binaries.etcdutl37().toString(), command, "db"), Map.of(), "");
        Exec.Result quorate =
                Exec.run(
                        List.of(Binaries.quorateEtcdutl().toString(), command, "db"), Map.of(), "");
        assertEquals(etcd, quorate);
        // A unique prefix selects a command, so hash runs hashkv.
        String expected =
                command.equals("hash")
                        ? "stat db: no such file or directory"
                        : "unknown command \"" + command + "\"";
        assertTrue(quorate.stderr().contains(expected), quorate.stderr());
    }
}
