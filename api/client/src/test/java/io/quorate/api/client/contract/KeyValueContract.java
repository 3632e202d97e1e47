package io.quorate.api.client.contract;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.quorate.api.client.Client;
import io.quorate.api.client.CompactedException;
import io.quorate.api.client.FencedLock;
import io.quorate.api.client.Keys;
import io.quorate.api.client.OutcomeUnknownException;
import io.quorate.api.client.PrefixCache;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.Scan;
import io.quorate.api.client.Txn;
import io.quorate.api.client.Watch;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.testing.TcpProxy;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import java.util.function.Supplier;

/** Tests transactions, updates, scans, namespaces and the cache. */
public abstract class KeyValueContract extends ContractBase {
    private static final Duration LONG = Duration.ofMinutes(1);

    protected KeyValueContract(TestServer server) {
        super(server);
    }

    private String value(String key) {
        return other.kv().get(key).orElseThrow().getValue().toStringUtf8();
    }

    private long put(String suffix, String value) {
        return other.kv().put(name + "/" + suffix, value).getHeader().getRevision();
    }

    private String describe(PrefixCache.Change change) {
        Function<Optional<KeyValue>, String> text =
                kv -> kv.map(v -> v.getValue().toStringUtf8()).orElse("-");
        return change.key().substring(name.length() + 1)
                + ":"
                + text.apply(change.previous())
                + ">"
                + text.apply(change.current());
    }

    private BlockingQueue<String> listen(PrefixCache cache) {
        var changes = new LinkedBlockingQueue<String>();
        cache.addListener(change -> changes.add(describe(change)));
        return changes;
    }

    private static void assertNext(BlockingQueue<String> changes, String... expected)
            throws InterruptedException {
        for (String change : expected) assertEquals(change, changes.take());
    }

    @Test
    void transactionTakesTheBranchThatItsConditionsSelect() {
        client.kv().put(name, "1");
        KeyValue read = client.kv().get(name).orElseThrow();
        Supplier<Txn> move =
                () ->
                        client.kv()
                                .txn()
                                .ifPresent(name)
                                .ifValue(name, "1")
                                .ifUnchanged(read)
                                .ifAbsent(name + "/to")
                                .delete(name)
                                .put(name + "/to", "1")
                                .otherwise()
                                .get(name + "/to");
        assertTrue(move.get().commit().getSucceeded());
        TxnResponse second = move.get().commit();
        assertFalse(second.getSucceeded());
        assertEquals(Keys.of("1"), second.getResponses(0).getResponseRange().getKvs(0).getValue());
        assertEquals(Optional.empty(), client.kv().get(name));
    }

    @Test
    void compareAndSetAndUpdateKeepTheLease() {
        long lease = grant();
        assertFalse(client.kv().compareAndSet(name, "", "1"));
        client.kv().put(name, "1", lease);
        assertFalse(client.kv().compareAndSet(name, null, "2"));
        assertFalse(client.kv().compareAndSet(name, "0", "2"));
        assertTrue(client.kv().compareAndSet(name, "1", "2"));
        assertEquals("23", client.kv().update(name, old -> old.orElseThrow() + "3"));
        client.leases().revoke(lease);
        assertTrue(client.kv().compareAndSet(name, null, "4"));
    }

    @Test
    void concurrentUpdatesLoseNothing() throws Exception {
        var tasks = new ArrayList<Task<String>>();
        for (int i = 0; i < 20; i++) {
            tasks.add(fork(() -> client.kv().update(name, old -> old.orElse("") + "x")));
        }
        for (var task : tasks) task.get();
        assertEquals("x".repeat(20), value(name));
    }

    @Test
    void updateWithAnUnknownOutcomeIsNeitherRepeatedNorReportedAsFailed() {
        TcpProxy proxy = newProxy();
        Client victim = connect(proxy, config());
        var update =
                fork(() ->
                        victim.kv()
                                .update(
                                        name,
                                        old -> {
                                            proxy.responses().block();
                                            return old.orElse("") + "x";
                                        }));
        Wait.until(() -> other.kv().get(name).isPresent());
        proxy.resetConnections();
        proxy.responses().heal();

        update.failure(OutcomeUnknownException.class);
        assertEquals("x", value(name));
    }

    @Test
    void scanStaysAtOneRevisionAndAWatchContinuesIt() {
        Txn txn = client.kv().txn();
        for (int i = 100; i < 200; i++) txn.put(name + "/" + i, "old");
        txn.commit();
        List<KeyValue> before = client.kv().prefix(name + "/");

        Scan scan = client.kv().scan(name + "/");
        put("150", "new");
        other.kv().delete(name + "/199");

        assertEquals(before, scan.stream().toList());
        try (Watch watch = client.watchPrefix(name + "/", scan.revision() + 1)) {
            assertEquals(
                    Keys.of("new"), watch.next().orElseThrow().getEvents(0).getKv().getValue());
        }
        compact();
        assertThrows(CompactedException.class, () -> scan.stream().toList());
    }

    @Test
    void prefixLargerThanAResponseIsScannedAndCached() {
        for (int i = 0; i < 60; i++) put("k" + i, "v".repeat(200_000));
        Client limited = connect(config().maxReceiveBytes(5 << 20));
        assertThrows(RequestFailedException.class, () -> limited.kv().prefix(name + "/"));
        assertEquals(60, limited.kv().scan(name + "/").stream().count());
        assertEquals(60, closeLater(limited.cache(name + "/")).snapshot().entries().size());
    }

    @Test
    void namespaceConfinesKeysWatchesLocksAndCaches() {
        Client confined = connect(config().namespace(name + "/"));
        other.kv().put(name + "0", "outside");
        PrefixCache cache = closeLater(confined.cache(""));
        try (Watch watch = confined.watchPrefix("k");
                FencedLock lock = confined.lock("job")) {
            long revision = lock.txn().put("k", "v").commit().getHeader().getRevision();

            assertEquals("v", value(name + "/k"));
            assertEquals(Keys.of("k"), watch.next().orElseThrow().getEvents(0).getKv().getKey());
            assertEquals(
                    confined.kv().prefix(""),
                    List.copyOf(cache.awaitRevision(revision, LONG).entries()));
            assertEquals(2, confined.kv().scan("").stream().count());
            var serializable = RangeRequest.newBuilder().setKey(Keys.of("k")).setSerializable(true);
            assertEquals(
                    Keys.of("k"), confined.kv().range(serializable.build()).getKvs(0).getKey());
            // Comes last, because it briefly adds a key to the namespace.
            assertEquals(Optional.empty(), other.tryLock(name + "/job", Duration.ZERO));
        }
    }

    // ---- The cache

    @Test
    void cacheReportsItsKeysAndThenEachChange() throws Exception {
        put("a", "1");
        PrefixCache cache = closeLater(client.cache(name + "/"));
        assertTrue(cache.isLoaded());
        PrefixCache.Snapshot first = cache.snapshot();
        BlockingQueue<String> changes = listen(cache);

        long revision =
                other.kv()
                        .txn()
                        .delete(name + "/a")
                        .put(name + "/b", "2")
                        .commit()
                        .getHeader()
                        .getRevision();

        assertEquals(Map.of(name + "/b", "2"), cache.awaitRevision(revision, LONG).toMap());
        assertEquals(Map.of(name + "/a", "1"), first.toMap());
        assertNext(changes, "a:->1", "a:1>-", "b:->2");
        Wait.until(cache::isCurrent);
        cache.close();
        assertFalse(cache.isCurrent());
        assertThrows(RequestFailedException.class, () -> cache.get(name + "/b"));
    }

    @Test
    void cacheReachesARevisionThatChangedOnlyOtherKeys() {
        PrefixCache cache = closeLater(client.cache(name + "/"));
        long revision = other.kv().put("elsewhere", "").getHeader().getRevision();
        assertEquals(revision, cache.awaitRevision(revision, LONG).revision());
        var failure =
                assertThrows(
                        RequestFailedException.class,
                        () -> cache.awaitRevision(revision + 1, Duration.ofMillis(10)));
        assertEquals(Status.Code.DEADLINE_EXCEEDED, failure.getStatus().getCode());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void cacheCatchesUpAfterAnOutageAndReportsWhatItMissed(boolean compacted) throws Exception {
        TcpProxy proxy = newProxy();
        put("gone", "1");
        put("kept", "1");
        PrefixCache cache = closeLater(connect(proxy, config()).cache(name + "/"));
        BlockingQueue<String> changes = listen(cache);
        assertNext(changes, "gone:->1", "kept:->1");

        startOutage(proxy);
        Wait.until(() -> !cache.isCurrent());
        other.kv().delete(name + "/gone");
        put("new", "1");
        if (compacted) compact();
        else other.kv().put("elsewhere", "");
        assertTrue(cache.get(name + "/gone").isPresent());
        proxy.listen();

        Wait.until(cache::isCurrent);
        assertEquals(other.kv().prefix(name + "/"), List.copyOf(cache.snapshot().entries()));
        put("last", "1");
        assertNext(changes, "gone:1>-", "new:->1", "last:->1");
    }

    @Test
    void cacheThatStartsInAnOutageIsNotEmptyButNotLoaded() throws Exception {
        put("a", "1");
        TcpProxy proxy = newProxy();
        proxy.refuse();
        var config = config().endpoints(proxy.endpoint()).connectTimeout(Duration.ofSeconds(2));
        PrefixCache cache = closeLater(Client.connect(config.build())).cache(name + "/");
        assertFalse(cache.isLoaded());
        var read = fork(() -> cache.snapshot().toMap());
        proxy.listen();
        assertEquals(Map.of(name + "/a", "1"), read.get());
    }

    @Test
    void cacheRefusesReadsWhileItsPrefixExceedsTheLimit() {
        PrefixCache cache = closeLater(client.cache(name + "/", 2_000));
        long revision = put("large", "v".repeat(2_000));
        assertThrows(RequestFailedException.class, () -> client.cache(name + "/", 2_000));
        var failure =
                assertThrows(
                        RequestFailedException.class,
                        () -> cache.awaitRevision(revision + 1, LONG));
        assertTrue(failure.getMessage().contains("raise maxBytes"), failure::getMessage);
        assertFalse(cache.isCurrent());

        put("large", "small");
        Wait.until(cache::isCurrent);
        assertEquals(Map.of(name + "/large", "small"), cache.snapshot().toMap());
    }

    @Test
    void listenerThatBlocksThrowsAndCallsTheClientHarmsNothing() throws Exception {
        PrefixCache cache = closeLater(client.cache(name + "/", 20_000));
        var gate = new CompletableFuture<Void>();
        closeLater(() -> gate.complete(null));
        var slow = new LinkedBlockingQueue<PrefixCache.Change>();
        cache.addListener(change -> {
            gate.join();
            cache.awaitRevision(client.kv().put("elsewhere", "").getHeader().getRevision(), LONG);
            slow.add(change);
            if (change.previous().isEmpty()) throw new IllegalStateException("a failing listener");
        });
        BlockingQueue<String> fast = listen(cache);

        int count = 100;
        for (int i = 0; i < count; i++) {
            put("a", "" + i);
            assertNext(fast, "a:" + (i == 0 ? "-" : i - 1) + ">" + i);
        }
        gate.complete(null);

        // The slow listener fell behind by more than the limit, but its changes still form a chain.
        Optional<KeyValue> known = Optional.empty();
        int received = 0;
        for (; !known.equals(cache.get(name + "/a")); received++) {
            PrefixCache.Change change = slow.take();
            assertEquals(known, change.previous());
            known = change.current();
        }
        assertTrue(received < count);
    }

    @ParameterizedTest
    @ValueSource(strings = {"first", "second"})
    void cacheReloadsFromAReplacedCluster(String token) throws Exception {
        replaceCluster("first");
        for (int i = 0; i < 5; i++) put("old", "1");
        PrefixCache cache = closeLater(client.cache(name + "/"));
        BlockingQueue<String> changes = listen(cache);
        replaceCluster(token);
        assertNext(changes, "old:->1", "old:1>-");
        Wait.retry(OutcomeUnknownException.class, () -> put("new", "1"));
        assertNext(changes, "new:->1");
    }
}
