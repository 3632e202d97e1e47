package io.quorate.api.client.contract;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.CacheUpdate;
import io.quorate.api.client.Client;
import io.quorate.api.client.DecodedCache;
import io.quorate.api.client.Election;
import io.quorate.api.client.FencedLock;
import io.quorate.api.client.LeaseNotFoundException;
import io.quorate.api.client.LockInfo;
import io.quorate.api.client.LockLostException;
import io.quorate.api.client.LockStatistics;
import io.quorate.api.client.Registration;
import io.quorate.api.client.SessionLoss;
import io.quorate.api.proto.AlarmType;
import io.quorate.testing.CapturedLog;
import io.quorate.testing.TcpProxy;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/** Tests what an operator and a framework need: owners, losses, suspension and decoded caches. */
public abstract class OperationsContract extends ContractBase {
    private static final Election.Task LEAD = term -> new CountDownLatch(1).await();

    protected OperationsContract(TestServer server) {
        super(server);
    }

    @Test
    void listNamesHoldersAndWaitersAndSkipsData() {
        Instant start = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        Client named = connect(config().owner("Zoë requested=1"));
        FencedLock held = client.lock(name + "/a");
        closeLater(client.lock(name + "/a/b"));
        closeLater(client.election(name + "/e", "10.0.0.1", LEAD));
        other.kv().put(name + "/a/data", "x", grant());
        fork(() -> named.lock(name + "/a"));
        Wait.until(() -> !other.locks().list(name).getFirst().waiters().isEmpty());

        List<LockInfo> locks = other.locks().list(name + "/");

        assertEquals(
                List.of(name + "/a", name + "/a/b", name + "/e"),
                locks.stream().map(LockInfo::name).toList());
        LockInfo.Claim holder = locks.getFirst().holder();
        assertTrue(holder.owner().startsWith(ProcessHandle.current().pid() + "@"), holder.owner());
        assertEquals(held.fencingToken(), holder.fencingToken());
        assertFalse(holder.requestedAt().orElseThrow().isBefore(start));
        assertEquals(
                "owner=" + holder.owner() + " requested=" + holder.requestedAt().orElseThrow(),
                other.kv().get(holder.key()).orElseThrow().getValue().toStringUtf8());
        assertEquals(
                List.of("Zoë requested=1"),
                locks.getFirst().waiters().stream().map(LockInfo.Claim::owner).toList());
        assertEquals("10.0.0.1", locks.getLast().holder().owner());
        assertEquals(List.of(), other.locks().list(locks.getFirst().waiters().getFirst().key()));
    }

    @Test
    void breakingALockAffectsOnlyTheHolderThatWasSeen() {
        FencedLock bystander = client.lock(name + "/other");
        FencedLock first = client.lock(name + "/stuck");
        LockInfo outdated = other.locks().list(name + "/stuck").getFirst();
        first.close();
        FencedLock second = client.lock(name + "/stuck");
        LockInfo current = other.locks().list(name + "/stuck").getFirst();
        assertEquals(outdated.holder().key(), current.holder().key());
        raise(AlarmType.NOSPACE);

        try (var log = new CapturedLog("io.quorate.api.client")) {
            assertFalse(other.locks().breakLock(outdated));
            assertTrue(other.locks().breakLock(current));

            Wait.until(() -> log.mentions("the lock \"" + name + "/stuck\" was lost"));
        }
        assertThrows(LockLostException.class, second::close);
        assertTrue(bystander.isHeld());
        LockStatistics statistics = client.lockStatistics();
        assertEquals(new LockStatistics(1, 0, 3, statistics.waitTime(), 1, 0), statistics);
        assertTrue(statistics.waitTime().isPositive());
    }

    @Test
    void lostSessionIsLoggedReportedAndCountedButAClosedOneIsNot() throws Exception {
        Client brief = connect(config().sessionTtl(Duration.ofSeconds(9)));
        BlockingQueue<SessionLoss> losses = new LinkedBlockingQueue<>();
        brief.onSessionLoss(losses::add);
        brief.session(Duration.ofMinutes(1)).close();
        brief.register(name + "-key", "").close();
        brief.election(name + "-election", "", LEAD).close();
        brief.lock(name + "/a");
        brief.lock(name + "/b");
        long lease = other.locks().list(name + "/a").getFirst().holder().leaseId();

        try (var log = new CapturedLog("io.quorate.api.client")) {
            other.leases().revoke(lease);

            SessionLoss loss = losses.take();
            assertEquals(new SessionLoss(lease, true, loss.cause()), loss);
            assertInstanceOf(LeaseNotFoundException.class, loss.cause());
            Wait.until(() ->
                    log.mentions(
                            "%x of locks and elections was lost: its lease has expired"
                                    .formatted(lease)));
        }
        Wait.until(() -> brief.lockStatistics().lostLocks() == 2);
        brief.lock(name + "/a");
        brief.close();
        Wait.until(() -> brief.lockStatistics().held() == 0);
        assertEquals(1, brief.lockStatistics().lostSessions());
        assertEquals(2, brief.lockStatistics().lostLocks());
    }

    @Test
    void recipesStartDuringAnAlarmAndWorkAfterIt() {
        Runnable clear = raise(AlarmType.NOSPACE);
        Registration registration = client.register(name + "-key", "");
        Election election = client.election(name, "", LEAD);
        assertFalse(registration.isRegistered());

        clear.run();

        Wait.until(() -> registration.isRegistered() && election.isLeader());
    }

    /** A wait for each of them would exceed the test's timeout. */
    @Test
    void outageDelaysOnlyTheFirstRecipe() {
        TcpProxy proxy = newProxy();
        Client cutOff = connect(proxy, config().connectTimeout(Duration.ofSeconds(3)));
        startOutage(proxy);

        for (int i = 0; i < 20; i++) {
            cutOff.register(name + "/r" + i, "");
            cutOff.election(name + "-e" + i, "", LEAD);
            cutOff.cache(name + "/");
        }

        proxy.listen();
        awaitQueue(20);
    }

    @Test
    void suspensionWithdrawsCandidatesAndRegistrationsButKeepsLocks() {
        var running = new AtomicInteger();
        Election.Task task =
                term -> {
                    running.incrementAndGet();
                    try {
                        LEAD.run(term);
                    } finally {
                        running.decrementAndGet();
                    }
                };
        FencedLock lock = client.lock(name + "-lock");
        client.suspend();
        client.register(name + "/key", "");
        client.election(name, "", task);
        client.election(name + "/closed", "", task).close();

        for (int i = 0; i < 20; i++) {
            assertEquals(List.of(), other.kv().prefix(name + "/"));
            assertEquals(0, running.get());
            client.resume();
            assertEquals(2, other.kv().prefix(name + "/").size());
            if (i % 2 == 0) Wait.until(() -> running.get() == 1);
            client.suspend();
        }
        assertTrue(lock.isHeld());
        assertEquals(0, client.lockStatistics().lostLocks());
    }

    @Test
    void taskThatOutlastsItsSuspensionDelaysTheNextTerm() {
        Client brief = connect(config().sessionTtl(Duration.ofSeconds(3)));
        var terms = new AtomicInteger();
        var finish = new Semaphore(0);
        brief.election(
                name,
                "",
                term -> {
                    if (terms.incrementAndGet() == 1) brief.suspend();
                    finish.acquireUninterruptibly();
                });
        awaitQueue(0);

        Task<Object> resumed = fork(Executors.callable(brief::resume));

        assertFalse(Wait.holdsWithin(Duration.ofSeconds(1), () -> terms.get() > 1));
        finish.release();
        Wait.until(() -> terms.get() == 2 && resumed.result().isDone());
        finish.release(1_000);
    }

    @Test
    void valueThatDoesNotDecodeAffectsOnlyItsKey() {
        other.kv().put(name + "/bad", "secret");
        other.kv().put(name + "/good", "1");
        try (var log = new CapturedLog("io.quorate.api.client")) {
            DecodedCache<List<Integer>> cache =
                    client.cache(
                            name + "/", bytes -> List.of(Integer.valueOf(bytes.toStringUtf8())));

            Wait.until(() -> log.mentions("\"" + name + "/bad\" does not decode"));
            assertFalse(log.mentions("secret"));
            assertEquals(Map.of(name + "/good", List.of(1)), cache.snapshot().toMap());
            assertEquals(Set.of(name + "/bad"), cache.snapshot().failures().keySet());
            assertInstanceOf(
                    NumberFormatException.class,
                    assertThrows(IllegalStateException.class, () -> cache.get(name + "/bad"))
                            .getCause());
            assertEquals(Optional.empty(), cache.get(name + "/absent"));

            long revision = other.kv().put(name + "/bad", "2").getHeader().getRevision();
            assertEquals(
                    Optional.of(List.of(2)),
                    cache.awaitRevision(revision, Duration.ofMinutes(1)).get(name + "/bad"));
            Wait.until(() ->
                    cache.get(name + "/good").orElseThrow()
                            == cache.get(name + "/good").orElseThrow());
        }
    }

    @Test
    void eachUpdateLeadsToTheStateOfItsRevisionEvenForASlowListener() throws Exception {
        long seed = Long.getLong("seed", System.nanoTime());
        System.out.println("seed " + seed);
        var random = new Random(seed);
        BlockingQueue<CacheUpdate<DecodedCache.Change<String>>> updates =
                new LinkedBlockingQueue<>();
        var permits = new Semaphore(0);
        DecodedCache<String> cache = client.cache(name + "/", 8_000, bytes -> bytes.toStringUtf8());
        cache.addRevisionListener(update -> {
            updates.add(update);
            permits.acquireUninterruptibly();
        });
        Map<String, String> state = new TreeMap<>();
        TreeMap<Long, Map<String, String>> states = new TreeMap<>(Map.of(0L, Map.of()));
        for (int i = 0; i < 100; i++) {
            String put = name + "/a" + random.nextInt(4);
            String deleted = name + "/b" + (i + 1 + random.nextInt(2)) % 3;
            String created = name + "/b" + i % 3;
            state.putAll(Map.of(put, "v" + i, created, "v" + i));
            state.remove(deleted);
            var txn = other.kv().txn().put(put, "v" + i).put(created, "v" + i).delete(deleted);
            states.put(txn.commit().getHeader().getRevision(), Map.copyOf(state));
            if (i < 20) permits.release();
        }
        cache.awaitRevision(states.lastKey(), Duration.ofMinutes(1));
        permits.release(1_000);

        Map<String, String> seen = new TreeMap<>();
        int count = 0;
        for (long revision = 0; revision < states.lastKey(); count++) {
            CacheUpdate<DecodedCache.Change<String>> update = updates.take();
            for (DecodedCache.Change<String> change : update.changes()) {
                assertEquals(
                        Optional.ofNullable(seen.remove(change.key())),
                        change.previous().flatMap(DecodedCache.Entry::value));
                change.current()
                        .ifPresent(entry -> seen.put(entry.key(), entry.value().orElseThrow()));
            }
            assertTrue(update.revision() > revision);
            revision = update.revision();
            assertEquals(states.floorEntry(revision).getValue(), seen);
        }
        assertTrue(count < 100, "nothing was merged");
    }
}
