package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A member that runs out of memory must exit immediately. Restarted with more memory, it must have
 * every acknowledged write.
 */
@Tag("ci")
final class OutOfMemoryIT {
    private static final String JAVA_OPTS = "QUORATE_JAVA_OPTS";

    /** The exit code of {@code -XX:+ExitOnOutOfMemoryError}. */
    private static final int EXIT_OUT_OF_MEMORY = 3;

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("T31")
    void heapExhaustionExitsWithoutDataLoss() {
        // Clients cannot exhaust the heap, but a cache that is configured to exceed it can.
        Member member =
                members.create(
                                "small",
                                Binaries.quorate(),
                                "--storage-setting=file.log.cache-bytes=1GiB")
                        .withEnv(JAVA_OPTS, "-Xms32m -Xmx64m");
        member.start();
        List<String> acknowledgedKeys = new ArrayList<>();
        String value = "x".repeat(1_000_000);
        // Under memory pressure, one put may time out while the next succeeds.
        for (int i = 0; member.isAlive() && i < 200; i++) {
            if (put(member, "key" + i, value).exitCode() == 0) acknowledgedKeys.add("key" + i);
        }
        assertEquals(EXIT_OUT_OF_MEMORY, member.awaitExit(), member::diagnostics);
        assertTrue(member.log().contains("java.lang.OutOfMemoryError: Java heap space"));
        assertTrue(acknowledgedKeys.size() > 3, acknowledgedKeys::toString);
        member.withEnv(JAVA_OPTS, "-Xmx1g").start();
        for (String key : acknowledgedKeys) assertEquals(value, get(member, key));
    }

    @Test
    @Tag("T31")
    void directMemoryExhaustionInLogExitsWithoutDataLoss() {
        Member member =
                members.create("small", Binaries.quorate())
                        .withEnv(JAVA_OPTS, "-XX:MaxDirectMemorySize=1100k");
        member.start();
        assertEquals(0, put(member, "small", "value").exitCode());
        assertNotEquals(0, put(member, "large", "x".repeat(1_400_000)).exitCode());
        assertEquals(1, member.awaitExit(), member::diagnostics);
        assertTrue(member.log().contains("bytes of direct buffer memory"), member::diagnostics);
        member.withEnv(JAVA_OPTS, "-Xmx1g").start();
        assertEquals("value", get(member, "small"));
        assertEquals(0, put(member, "large", "x".repeat(1_400_000)).exitCode());
    }

    private static Exec.Result put(Member member, String key, String value) {
        return etcdctl(member, value, "put", key, "--dial-timeout=20s", "--command-timeout=20s");
    }

    private static String get(Member member, String key) {
        return etcdctl(member, "", "get", key, "--print-value-only").stdout().strip();
    }

    private static Exec.Result etcdctl(Member member, String stdin, String... args) {
        List<String> command = new ArrayList<>();
        command.add(Binaries.etcdctl37().toString());
        command.add("--endpoints=" + member.endpoint());
        command.addAll(List.of(args));
        return Exec.runEtcdctl(command, Map.of(), stdin);
    }
}
