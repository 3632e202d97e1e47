package io.quorate.api.client.contract;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.FencedLock;
import io.quorate.api.client.Keys;
import io.quorate.api.client.PrefixCache;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.Session;
import io.quorate.api.proto.AlarmType;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Tests that load and rejections harm no lock, and that recipes share their threads. */
public abstract class LoadContract extends ContractBase {
    protected LoadContract(TestServer server) {
        super(server);
    }

    private static <T> List<T> inParallel(int count, IntFunction<T> call) throws Exception {
        List<Task<T>> tasks =
                IntStream.range(0, count).mapToObj(i -> fork(() -> call.apply(i))).toList();
        List<T> results = new ArrayList<>();
        for (Task<T> task : tasks) results.add(task.get());
        return results;
    }

    private long logIndex() {
        return other.maintenance().status().getRaftIndex();
    }

    @Test
    void waitersOfOneClientCostOneLogEntryEach() throws Exception {
        FencedLock first = client.lock(name);
        List<Task<Long>> waiters = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            waiters.add(
                    fork(() -> {
                        try (FencedLock lock = client.lock(name)) {
                            return lock.fencingToken();
                        }
                    }));
        }
        Wait.until(() ->
                waiters.stream()
                        .allMatch(task -> task.thread().getState() == Thread.State.WAITING));
        assertEquals(first.fencingToken(), revision());

        first.close();

        Set<Long> tokens = new HashSet<>();
        for (Task<Long> waiter : waiters) tokens.add(waiter.get());
        assertEquals(waiters.size(), tokens.size());
        assertEquals(first.fencingToken() + waiters.size() + 1, revision());
    }

    @Test
    void burstOfLocksLosesNoneAndADeletedKeyIsNoticed() throws Exception {
        List<FencedLock> locks = inParallel(2_000, i -> client.lock(name + "/" + i));
        FencedLock broken = locks.remove(1_234);

        other.kv()
                .delete(other.kv().prefix(broken.name() + "/").getFirst().getKey().toStringUtf8());

        Wait.until(() -> !broken.isHeld());
        inParallel(
                locks.size(),
                i -> {
                    locks.get(i).close();
                    return i;
                });
        awaitQueue(0);
    }

    @Test
    void releaseThatAnAlarmHasRefusedIsRepeated() throws Exception {
        FencedLock lock = client.lock(name);
        var waiter = forkWaiter(() -> other.lock(name));
        Runnable clear = raise(AlarmType.CORRUPT);
        lock.close();
        assertFalse(waiter.result().isDone());

        clear.run();

        waiter.get().close();
        awaitQueue(0);
    }

    @Test
    void fullStoreRejectsWaitersButReleasesLocksAndKeepsNothing() throws Exception {
        Session session = client.session(Duration.ofSeconds(LONG_TTL));
        FencedLock lock = session.lock(name);
        var waiter = forkWaiter(() -> session.lock(name));
        Runnable clear = raise(AlarmType.NOSPACE);

        lock.close();

        waiter.failure(RequestFailedException.class);
        for (int i = 0; i < 10; i++) {
            assertThrows(RequestFailedException.class, () -> session.lock(name));
        }
        awaitQueue(0);
        clear.run();
        closeLater(session.lock(name));
        // A key that is still reserved for a late write would cause a suffix.
        assertEquals(
                Keys.of(name + "/" + Long.toHexString(session.leaseId())),
                awaitQueue(1).getFirst().getKey());
    }

    @Test
    void threadsThatUpdateOneKeyDoNotConflict() throws Exception {
        long before = logIndex();

        inParallel(40, i -> client.kv().update(name, old -> old.orElse("") + "x"));

        assertEquals(40, other.kv().get(name).orElseThrow().getValue().size());
        long entries = logIndex() - before;
        assertTrue(entries <= 60, entries + " log entries");
    }

    @Test
    void recipesShareTheirThreads() throws Exception {
        closeLater(other.lock(name));
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        List<PrefixCache> caches =
                inParallel(
                        50,
                        i -> {
                            client.register(name + "-" + i + "/key", "v");
                            client.election(name, "candidate " + i, term -> {});
                            return client.cache(name + "-" + i + "/");
                        });

        long revision = other.kv().put(name + "-7/other", "v").getHeader().getRevision();

        for (int i = 0; i < caches.size(); i++) {
            var snapshot = caches.get(i).awaitRevision(revision, Duration.ofMinutes(1));
            assertEquals(i == 7 ? 2 : 1, snapshot.entries().size());
        }
        List<String> added =
                Thread.getAllStackTraces().keySet().stream()
                        .filter(thread ->
                                !before.contains(thread) && thread.getName().startsWith("quorate"))
                        .map(Thread::getName)
                        .toList();
        assertTrue(added.size() <= 30, added::toString);
    }

    @Test
    void scanOfLargeValuesAfterSmallOnesStaysWithinItsLimit() {
        for (int i = 0; i < 16; i++) other.kv().put(name + "/a" + i, "");
        for (int i = 0; i < 6; i++) other.kv().put(name + "/b" + i, "x".repeat(100_000));
        Client limited = connect(config().maxReceiveBytes(250_000));
        assertEquals(22, limited.kv().scan(name + "/").stream().count());
    }
}
