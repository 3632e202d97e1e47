package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmRequest.AlarmAction;
import io.quorate.api.proto.AlarmType;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * Fills a real file system. The member must reject writes but keep serving reads, accept writes
 * again once there is space, and keep every acknowledged write. Requires permission to mount.
 */
public final class FullDiskScenario {
    private static final int VALUE_BYTES = 256 << 10;
    private static final int MAX_PUTS = 2000;
    private static final int MAX_FILLS = 10;

    private FullDiskScenario() {}

    /** Runs the scenario. Returns false without running it if mounting is not permitted. */
    public static boolean runScenario(
            Members members, Path executable, String logPlugin, String statePlugin) {
        long seed = Long.getLong("seed", System.nanoTime());
        System.out.println("full disk test: -Dseed=" + seed);
        Path directory = members.newDirectory("small");
        if (!tryMountTmpfs(directory)) return false;
        try {
            Member member =
                    members.createIn(
                            directory,
                            "full",
                            executable,
                            "--storage-log=" + logPlugin,
                            "--storage-state=" + statePlugin);
            member.start();
            int acknowledgedPuts;
            try (EtcdClient client = new EtcdClient(member)) {
                acknowledgedPuts = fillAndRead(client, member, seed);

                runCommand("mount", "-o", "remount,size=512m", directory.toString());

                Wait.until(
                        () -> countAlarms(client) == 0 && !isRejectedForSpace(client, seed),
                        member::diagnostics);
                put(client, acknowledgedPuts, seed);
                acknowledgedPuts++;
            }
            member.kill();
            member.start();
            try (EtcdClient client = new EtcdClient(member)) {
                assertKeysPresent(client, acknowledgedPuts, seed);
            }
            member.kill();
            return true;
        } finally {
            runCommand("umount", "-l", directory.toString());
        }
    }

    private static boolean tryMountTmpfs(Path directory) {
        Exec.Result result =
                Exec.run(
                        List.of("mount", "-t", "tmpfs", "-o", "size=96m", "tmpfs", "" + directory),
                        Map.of(),
                        "");
        if (result.exitCode() != 0) {
            System.out.println("cannot mount a small file system: " + result.stderr());
        }
        return result.exitCode() == 0;
    }

    private static void runCommand(String... command) {
        Exec.Result result = Exec.run(List.of(command), Map.of(), "");
        assertEquals(0, result.exitCode(), result.stderr());
    }

    /**
     * Fills the disk, and requires reads, an alarm and rejected writes while it stays full. Returns
     * the number of acknowledged puts.
     *
     * <p>If the state store can still be flushed, the member frees space by compacting its Raft
     * log. The disk is then filled again.
     */
    private static int fillAndRead(EtcdClient client, Member member, long seed) {
        int acknowledgedPuts = 0;
        for (int fill = 0; fill < MAX_FILLS; fill++) {
            long recoveries = countRecoveries(member);
            acknowledgedPuts = putUntilDiskFull(client, member, acknowledgedPuts, seed);
            assertTrue(acknowledgedPuts > 0, member::diagnostics);
            assertKeysPresent(client, acknowledgedPuts, seed);
            if (countAlarms(client) == 1 && isRejectedForSpace(client, seed)) {
                return acknowledgedPuts;
            }
            Wait.until(
                    () -> countRecoveries(member) > recoveries,
                    () -> "no alarm or no rejection on a full disk" + member.diagnostics());
        }
        throw new AssertionError("the disk did not stay full" + member.diagnostics());
    }

    private static long countRecoveries(Member member) {
        return member.log()
                .lines()
                .filter(line -> line.contains("disk space is available again"))
                .count();
    }

    /** Puts keys from the given one until the disk is full, and returns the one that failed. */
    private static int putUntilDiskFull(EtcdClient client, Member member, int first, long seed) {
        for (int i = first; i < MAX_PUTS; i++) {
            try {
                put(client, i, seed);
            } catch (StatusRuntimeException failure) {
                // The put that fills the disk waits for space and then fails with an ordinary
                // timeout.
                Wait.until(() -> isRejectedForSpace(client, seed), member::diagnostics);
                return i;
            }
        }
        throw new AssertionError("the disk did not fill up" + member.diagnostics());
    }

    /** Returns whether a put fails with etcd's "database space exceeded" error. */
    private static boolean isRejectedForSpace(EtcdClient client, long seed) {
        try {
            put(client, -1, seed);
            return false;
        } catch (StatusRuntimeException e) {
            return "etcdserver: mvcc: database space exceeded"
                    .equals(e.getStatus().getDescription());
        }
    }

    private static int countAlarms(EtcdClient client) {
        AlarmRequest.Builder request =
                AlarmRequest.newBuilder().setAction(AlarmAction.GET).setAlarm(AlarmType.NOSPACE);
        return Futures.getUnchecked(client.maintenance.alarm(request.build())).getAlarmsCount();
    }

    private static void assertKeysPresent(EtcdClient client, int acknowledgedPuts, long seed) {
        for (int i = 0; i < acknowledgedPuts; i++) {
            RangeResponse response =
                    client.kvBlocking.range(RangeRequest.newBuilder().setKey(key(i)).build());
            assertEquals(1, response.getCount(), "key " + i + " of " + acknowledgedPuts);
            assertEquals(value(seed, i), response.getKvs(0).getValue());
        }
    }

    private static void put(EtcdClient client, int i, long seed) {
        client.kvBlocking
                .withDeadlineAfter(60, TimeUnit.SECONDS)
                .put(PutRequest.newBuilder().setKey(key(i)).setValue(value(seed, i)).build());
    }

    private static ByteString key(int i) {
        return ByteString.copyFromUtf8("key" + i);
    }

    private static ByteString value(long seed, int i) {
        byte[] bytes = new byte[VALUE_BYTES];
        new Random(seed + i).nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }
}
