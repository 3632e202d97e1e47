package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.bytes;
import static io.quorate.engine.node.testing.TestMember.errorOf;
import static io.quorate.engine.settings.MemberSettings.QUOTA_BACKEND_BYTES;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.backend.file.FileStorageProvider;
import io.quorate.backend.xodus.XodusStorageProvider;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.v2store.V2Command;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Tests the runbook for the NOSPACE alarm: delete, compact, defragment and disarm. */
@Timeout(120)
@Tag("ci")
class NoSpaceRecoveryIT {
    private static final int BATCH_SIZE = 50;
    private static final long QUOTA_BYTES = 24 << 10;
    private static final long LEASE_ID = 1;

    @TempDir private Path directory;
    private Backend backend;
    private NodeConfig config;
    private TestMember member;

    enum Backend {
        FILE,
        XODUS
    }

    enum Limit {
        QUOTA,
        MEMORY
    }

    /** The data that fills a store. Values are empty, so a tombstone is as large as its key. */
    enum Data {
        V3_KEYS,
        LEASED_KEYS,
        V2_KEYS,
        LEASES,
        USERS_AND_ROLES
    }

    static List<Arguments> scenarios() {
        List<Arguments> scenarios = new ArrayList<>();
        for (Backend backend : Backend.values()) {
            for (Limit limit : Limit.values()) {
                for (Data data : Data.values()) {
                    scenarios.add(Arguments.of(backend, limit, data, false));
                    scenarios.add(Arguments.of(backend, limit, data, true));
                }
            }
        }
        return scenarios;
    }

    @AfterEach
    void stop() {
        member.close();
    }

    @ParameterizedTest(name = "{0}, {1}, {2}, restarts: {3}")
    @MethodSource("scenarios")
    void runbookRecoversFullMember(Backend backend, Limit limit, Data data, boolean restarts)
            throws IOException {
        start(backend, limit == Limit.QUOTA ? withQuota() : withHeap(9 << 20));
        // A key that is never deleted takes most of the state share, which shortens the test.
        if (limit == Limit.MEMORY) await(member.put("z".repeat(1200 << 10), ""));
        int count = 0;
        int accepted = 0;
        // Auth changes are exempt from the quota, so only the put below raises the alarm for them.
        while (state().alarms().isEmpty()
                && (limit == Limit.MEMORY || state().storage().quotaBytes() < QUOTA_BYTES)) {
            accepted += proposeBatch(count, count + BATCH_SIZE, index -> create(data, index));
            count += BATCH_SIZE;
        }
        assertEquals(EtcdError.NO_SPACE, errorOf(member.put("k", "v")));

        recover(deletions(data), restarts);

        int third = accepted / 3;
        assertTrue(third > 10, "the store was full after " + accepted + " commands");
        assertEquals(third, proposeAll(third, index -> create(data, index)));
        assertEquals(List.of(), state().alarms());
    }

    /** The heap is that of a member with a limit of 256 MiB. */
    @ParameterizedTest
    @EnumSource
    void runbookRecoversMemberThatIsFullOfMegabyteKeys(Backend backend) throws IOException {
        start(backend, withHeap(98 << 20));
        IntFunction<Command> put = index -> put("k".repeat(1 << 20) + index, 0);
        int count = 0;
        while (proposeBatch(count, count + 1, put) == 1) count++;
        assertEquals(15, count, "G1 needs two regions for each key");

        recover(deletions(Data.V3_KEYS), true);

        for (int i = 0; i < count / 2; i++) await(member.node.kv().propose(put.apply(i)));
    }

    @ParameterizedTest
    @EnumSource
    void runbookRecoversMemberWhoseLimitWasLowered(Backend backend) throws IOException {
        start(backend, TestMember.CONFIG);
        assertEquals(2000, proposeAll(2000, index -> create(Data.V3_KEYS, index)));
        config = withHeap(2 * state().storage().memoryBytes());
        restart();
        assertEquals(EtcdError.NO_SPACE, errorOf(member.put("k", "v")));

        recover(deletions(Data.V3_KEYS), false);

        await(member.put("k", "v"));
    }

    /** Follows the runbook, optionally with a restart before each step and after the last one. */
    private void recover(List<Command> deletions, boolean restarts) throws IOException {
        // An alarm that the apply loop has proposed may still be in flight.
        Wait.until(() -> !state().alarms().isEmpty());
        Alarm alarm = new Alarm(member.node.cluster().memberId(), Alarm.NOSPACE);
        List<Runnable> steps =
                List.of(
                        () -> proposeAll(deletions.size(), deletions::get),
                        () ->
                                await(
                                        member.node
                                                .kv()
                                                .propose(
                                                        new Command.Compact(
                                                                state().revision(), false))),
                        () -> member.node.maintenance().defragment(),
                        () -> await(member.node.kv().propose(new Command.ClearAlarm(alarm))));
        for (Runnable step : steps) {
            if (restarts) restart();
            assertEquals(List.of(alarm), state().alarms());
            step.run();
        }
        if (restarts) restart();
    }

    private static Command create(Data data, int index) {
        return switch (data) {
            case V3_KEYS -> put(name(index), 0);
            case LEASED_KEYS ->
                    index == 0 ? new Command.LeaseGrant(LEASE_ID, 60) : put(name(index), LEASE_ID);
            case V2_KEYS ->
                    new Command.V2Write(
                            new V2Command.Set("/1/d/" + name(index), "", false, 0, false, 1));
            case LEASES -> new Command.LeaseGrant(index + 1, 60);
            case USERS_AND_ROLES ->
                    index % 2 == 0
                            ? new AuthCommand.RoleAdd(name(index))
                            : new AuthCommand.UserAdd(name(index), "", true);
        };
    }

    private List<Command> deletions(Data data) {
        return switch (data) {
            case V3_KEYS -> List.of(new Command.DeleteRange(bytes("0"), bytes("z")));
            case V2_KEYS ->
                    List.of(new Command.V2Write(new V2Command.Delete("/1/d", true, true, 1)));
            case LEASED_KEYS, LEASES ->
                    state().leases().all().stream()
                            .<Command>map(lease -> new Command.LeaseRevoke(lease.id()))
                            .toList();
            case USERS_AND_ROLES ->
                    Stream.<Command>concat(
                                    state().auth().userNames().stream()
                                            .map(AuthCommand.UserDelete::new),
                                    state().auth().roleNames().stream()
                                            .map(AuthCommand.RoleDelete::new))
                            .toList();
        };
    }

    private static String name(int index) {
        return index + "x".repeat(300);
    }

    private static Command put(String key, long lease) {
        return new Command.Put(bytes(key), new byte[0], lease);
    }

    private int proposeAll(int count, IntFunction<Command> commands) {
        int accepted = 0;
        for (int from = 0; from < count; from += BATCH_SIZE) {
            accepted += proposeBatch(from, Math.min(count, from + BATCH_SIZE), commands);
        }
        return accepted;
    }

    /** Proposes commands concurrently, and returns how many did not fail with NO_SPACE. */
    private int proposeBatch(int from, int to, IntFunction<Command> commands) {
        var futures =
                IntStream.range(from, to)
                        .mapToObj(commands)
                        .map(member.node.kv()::propose)
                        .toList();
        int accepted = 0;
        for (var future : futures) {
            try {
                await(future);
                accepted++;
            } catch (EtcdException e) {
                assertEquals(EtcdError.NO_SPACE, e.error());
            }
        }
        return accepted;
    }

    private static NodeConfig withQuota() {
        return TestMember.CONFIG.with(QUOTA_BACKEND_BYTES, QUOTA_BYTES);
    }

    private static NodeConfig withHeap(long bytes) {
        return TestMember.CONFIG.with(MemoryBudget.ofHeap(bytes));
    }

    private StateReader state() {
        return member.node.state();
    }

    private void start(Backend backend, NodeConfig config) throws IOException {
        this.backend = backend;
        this.config = config;
        Path log = Files.createDirectories(directory.resolve("log"));
        Path state = Files.createDirectories(directory.resolve("state"));
        StorageProvider provider =
                backend == Backend.FILE ? new FileStorageProvider() : new XodusStorageProvider();
        member =
                new TestMember(
                        config,
                        provider.openLog(TestStorage.env(log)),
                        provider.openState(TestStorage.env(state)));
        member.awaitReady();
    }

    private void restart() throws IOException {
        member.close();
        start(backend, config);
    }
}
