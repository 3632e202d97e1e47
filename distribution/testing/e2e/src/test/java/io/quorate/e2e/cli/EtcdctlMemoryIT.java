package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Runs etcdctl on 60 MB of values, with the heap that it gets in a container. */
@Tag("nightly")
final class EtcdctlMemoryIT {
    private static final int KEYS = 600;
    private static final int VALUE_BYTES = 100_000;

    @RegisterExtension static final Members MEMBERS = Members.perClass();

    private static Member member;

    @BeforeAll
    static void fill() {
        // etcd sends the history of a watch in one message, which makes it the harder case.
        member = MEMBERS.start("etcd", Binaries.etcd37());
        try (var client = new EtcdClient(member)) {
            for (int i = 0; i < KEYS; i++) {
                String value = "%09d\n".formatted(i).repeat(VALUE_BYTES / 10);
                client.kvBlocking.put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("k" + i))
                                .setValue(ByteString.copyFromUtf8(value))
                                .build());
            }
        }
    }

    /** Runs a command, and returns the checksum and the length of its output in its place. */
    private static Exec.Result run(Path etcdctl, String jvmOptions, String arguments) {
        String script =
                "set -o pipefail; \"$0\" --endpoints=$1 --dial-timeout=1m --command-timeout=10m $2"
                        + " | cksum";
        return Exec.run(
                List.of("bash", "-c", script, etcdctl.toString(), member.endpoint(), arguments),
                Map.of("QUORATE_JAVA_OPTS", jvmOptions),
                "");
    }

    private static void assertPrintsLikeEtcd(String jvmOptions, String arguments) {
        Exec.Result expected = run(Binaries.etcdctl37(), "", arguments);
        assertEquals(0, expected.exitCode(), expected::stderr);
        assertEquals(expected, run(Binaries.quorateEtcdctl(), jvmOptions, arguments));
    }

    @ParameterizedTest
    @ValueSource(strings = {"-w simple", "-w json", "-w protobuf", "-w fields", "--stream -w json"})
    void printsAllValuesIn512MiB(String flags) {
        assertPrintsLikeEtcd("-XX:MaxRAM=512m", "get --prefix k " + flags);
    }

    /** The heap is full while a message is received, parsed, or merged by the main thread. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "-Xmx32m,get --prefix k",
                "-Xmx112m,get --prefix k",
                "-Xmx32m,get --prefix k --stream",
                "-Xmx32m,watch --prefix k --rev 1"
            })
    void fullHeapIsReportedWithoutWaitingForTheTimeout(String heapAndArguments) {
        String[] parts = heapAndArguments.split(",");

        Exec.Result result = run(Binaries.quorateEtcdctl(), parts[0], parts[1]);

        assertEquals(1, result.exitCode(), result::stderr);
        assertTrue(
                result.stderr()
                        .lines()
                        .toList()
                        .getLast()
                        .matches("Error: out of memory: .*--limit.*"),
                result::stderr);
    }

    @Test
    void limitMakesAResponseFit() {
        assertPrintsLikeEtcd("-Xmx32m", "get --prefix k --limit 50");
    }
}
