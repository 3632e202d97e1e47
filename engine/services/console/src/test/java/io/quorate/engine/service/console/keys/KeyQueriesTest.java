package io.quorate.engine.service.console.keys;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.Latin1Strings;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.service.console.query.ConsoleException;
import io.quorate.engine.service.console.query.ConsoleUser;
import io.quorate.engine.service.console.query.QueryArguments;
import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryThrottle;
import io.quorate.engine.service.console.status.AccountQueries;
import io.quorate.engine.service.console.status.SupportQueries;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Permission;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.tck.InMemoryStorageEnv;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/** Runs the queries against a real state machine and compares them with a map of the keys. */
class KeyQueriesTest {
    private static final byte[] EMPTY = {};

    private final StateWriter state =
            StateWriter.open(new MemoryStorageProvider().openState(new InMemoryStorageEnv()));
    private final TreeMap<String, String> model = new TreeMap<>();
    private long appliedIndex;

    /** How far the fake clock advances on each read. */
    private long tickNanos;

    private void apply(Command command) {
        state.apply(command, state.auth().root(), new LogPosition(++appliedIndex, 1));
    }

    private void put(String key, String value, long lease) {
        apply(new Command.Put(Latin1Strings.toArray(key), Latin1Strings.toArray(value), lease));
        model.put(key, value);
    }

    private void delete(String key) {
        apply(new Command.DeleteRange(Latin1Strings.toArray(key), EMPTY));
        model.remove(key);
    }

    /**
     * Enables auth and grants alice read access to the ranges, given as pairs of start and end
     * keys.
     */
    private void enableAuthWithReadAccess(String... ranges) {
        for (String name : List.of("root", "alice")) {
            apply(new AuthCommand.UserAdd(name, "", true));
            apply(new AuthCommand.RoleAdd(name));
            apply(new AuthCommand.UserGrantRole(name, name));
        }
        for (int i = 0; i < ranges.length; i += 2) {
            var permission =
                    new Permission(
                            Permission.READ,
                            Latin1Strings.toArray(ranges[i]),
                            Latin1Strings.toArray(ranges[i + 1]));
            apply(new AuthCommand.RoleGrantPermission("alice", permission));
        }
        apply(new AuthCommand.Enable());
    }

    /** Returns a query context for alice. The arguments are alternating names and values. */
    private QueryContext context(String... arguments) {
        Map<String, String> fields = new HashMap<>();
        for (int i = 0; i < arguments.length; i += 2) {
            fields.put(
                    arguments[i],
                    Base64.getEncoder().encodeToString(Latin1Strings.toArray(arguments[i + 1])));
        }
        AtomicLong clock = new AtomicLong();
        var throttle = new QueryThrottle(() -> clock.addAndGet(tickNanos), clock::addAndGet);
        var alice = new Caller("alice", state.auth().revision());
        return new QueryContext(
                new QueryArguments(fields),
                new ConsoleUser(alice, state.auth()),
                new QueryBudget(throttle, () -> false, bytes -> {}),
                null);
    }

    @Test
    void keysAttachedBetweenTheCheckAndTheRevocationAreFound() {
        apply(new Command.LeaseGrant(7, 60));
        apply(new Command.LeaseGrant(8, 60));
        put("detachedEarlier", "v", 7);
        put("detachedEarlier", "v", 0);
        put("shown", "v", 7);
        long checkedRevision = state.revision();
        List<byte[]> shown = state.leases().keys(7);
        put("late", "v", 7);
        put("late", "again", 7);
        put("shown", "again", 7);
        put("moved", "v", 7);
        put("moved", "v", 8);
        put("other", "v", 8);
        apply(new Command.LeaseRevoke(7));
        long revision = state.revision();
        put("late", "created again", 0);

        var late =
                state.kv()
                        .scan(scan ->
                                RevokeLeaseQuery.lateKeys(
                                        scan, 7, shown, checkedRevision, revision));

        assertEquals(
                List.of("late"),
                late.stream().map(key -> new String(key, StandardCharsets.UTF_8)).toList());
    }

    private List<String> listKeysRecursively(String prefix) {
        List<String> keys = new ArrayList<>();
        for (Optional<byte[]> next = Optional.of(EMPTY); next.isPresent(); ) {
            var page =
                    new ChildrenQuery(state.kv())
                            .execute(context("key", prefix, "from", Latin1Strings.of(next.get())));
            for (ChildrenQuery.Child child : page.rows()) {
                String key = Latin1Strings.of(child.key());
                List<String> descendants =
                        child.directory() ? listKeysRecursively(key) : List.of(key);
                assertEquals(descendants.size(), child.keys(), key);
                keys.addAll(descendants);
            }
            next = page.next();
        }
        return keys;
    }

    private List<String> search(String text) {
        List<String> keys = new ArrayList<>();
        for (Optional<byte[]> next = Optional.of(EMPTY); next.isPresent(); ) {
            var page =
                    new SearchQuery(state.kv())
                            .execute(context("text", text, "from", Latin1Strings.of(next.get())));
            assertEquals(model.size(), page.total());
            for (SearchQuery.Hit hit : page.rows()) {
                if (!hit.deleted()) keys.add(Latin1Strings.of(hit.key()));
            }
            next = page.next();
        }
        return keys;
    }

    @Test
    void treeAndSearchReturnExactlyTheReadableKeys() {
        long seed = Long.getLong("quorate.console.seed", 22);
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        for (int i = 0; i < 15_000; i++) {
            StringBuilder key = new StringBuilder();
            random.ints(1 + random.nextInt(9), 0, 5)
                    .forEach(c -> key.append("\0/ab\u00ff".charAt(c)));
            if (random.nextInt(4) == 0) delete(key.toString());
            else put(key.toString(), "v", 0);
        }
        tickNanos = QueryBudget.SLICE_NANOS;
        assertEquals(List.copyOf(model.keySet()), listKeysRecursively(""));

        enableAuthWithReadAccess("/a/a", "a/b", "b/b", "\0");
        model.headMap("/a/a").clear();
        model.subMap("a/b", "b/b").clear();
        assertEquals(List.copyOf(model.keySet()), listKeysRecursively(""));
        for (String text : List.of("a", "aab", "abab/")) {
            assertEquals(
                    model.keySet().stream().filter(key -> key.contains(text)).toList(),
                    search(text.toUpperCase(Locale.ROOT)));
        }
    }

    @Test
    void queriesHideUnreadableKeys() {
        for (int lease = 1; lease <= 2; lease++) {
            apply(new Command.LeaseGrant(lease, 60));
            put("lock/" + lease, "v", lease);
        }
        state.commit(StateStore.Durability.SYNC).join();
        assertEquals(
                2, new LockQueuesQuery(state.kv()).execute(context()).rows().getFirst().length());

        enableAuthWithReadAccess("lock/2", "");
        assertEquals(List.of(), new LockQueuesQuery(state.kv()).execute(context()).rows());
        assertEquals(
                7, new LargePrefixesQuery(state.kv()).execute(context()).rows().getFirst().bytes());
        assertEquals(
                1, new BusyPrefixesQuery(state.kv(), state.storage()).execute(context()).total());
        assertEquals(1, AccountQueries.listUsersAndRoles(context()).users().size());
        assertThrows(
                EtcdException.class,
                () -> new KeyHistoryQuery(state.kv()).execute(context("key", "lock/1")));
        assertThrows(
                EtcdException.class, () -> AccountQueries.keyAccess(context("user", "another")));
        assertThrows(EtcdException.class, () -> new SupportQueries(null, null).archive(context()));
    }

    @Test
    void oversizedListOfAccountsIsRejectedBeforeItIsEncoded() {
        enableAuthWithReadAccess("a", "b");
        assertEquals(1, AccountQueries.listUsersAndRoles(context()).roles().size());
        for (int i = 0; i < 4; i++) {
            var permission = new Permission(Permission.READ, new byte[(1 << 20) + i], EMPTY);
            apply(new AuthCommand.RoleGrantPermission("alice", permission));
        }
        assertThrows(ConsoleException.class, () -> AccountQueries.listUsersAndRoles(context()));
    }

    @Test
    void leaseIsVisibleOnlyIfAllItsKeysAreReadable() {
        assertTrue(context().user().canSeeLease(List.of()));

        enableAuthWithReadAccess("readable", "");
        ConsoleUser alice = context().user();
        byte[] readableKey = Latin1Strings.toArray("readable");
        assertTrue(alice.canSeeLease(List.of(readableKey)));
        assertFalse(alice.canSeeLease(List.of(readableKey, Latin1Strings.toArray("other"))));
        assertFalse(alice.canSeeLease(List.of()));
    }

    @Test
    void historySpansDeletionsAndEndsAtCompaction() {
        put("a", "2", 0);
        put("a", "3", 0);
        put("b", "4", 0);
        delete("a");
        put("a", "6", 0);
        apply(new Command.Compact(4, false));
        assertEquals(
                List.of(
                        new KeyHistoryQuery.Change(6, 6, true, false),
                        new KeyHistoryQuery.Change(5, 5, false, true),
                        new KeyHistoryQuery.Change(3, 4, false, false)),
                new KeyHistoryQuery(state.kv()).execute(context("key", "a")).rows());
    }

    @Test
    void pagesOfPrefixesAddUpToTheExactSizesOfTheLargest() {
        long seed = Long.getLong("quorate.console.seed", 22);
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        apply(new Command.LeaseGrant(-7, 60));
        for (int i = 0; i < 3000; i++) {
            String key = random.nextInt(1 + random.nextInt(900)) + "/" + random.nextInt(200);
            if (random.nextInt(8) == 0) delete(key);
            else put(key, "v".repeat(random.nextInt(300)), random.nextBoolean() ? -7 : 0);
        }
        // The length of a value is a varint, which grows at these sizes.
        for (int length : new int[] {16_381, 16_382, 16_383, 16_384, 16_385}) {
            put("z" + length + "/k", "v".repeat(length), 0);
        }
        Map<String, Long> expected = new HashMap<>();
        model.forEach((key, value) ->
                expected.merge(
                        key.split("/", -1)[0] + "/",
                        (long) key.length() + value.length(),
                        Long::sum));

        tickNanos = QueryBudget.SLICE_NANOS;
        Map<String, Long> actual = new HashMap<>();
        int pages = 0;
        for (Optional<byte[]> next = Optional.of(EMPTY); next.isPresent(); pages++) {
            var page =
                    new LargePrefixesQuery(state.kv())
                            .execute(context("from", Latin1Strings.of(next.get())));
            page.rows()
                    .forEach(row ->
                            actual.merge(Latin1Strings.of(row.key()), row.bytes(), Long::sum));
            next = page.next();
        }
        assertTrue(pages > 3, pages + " pages");
        actual.forEach((name, bytes) -> assertEquals(expected.get(name), bytes, name));
        assertEquals(largest(expected), largest(actual));
    }

    private static List<Long> largest(Map<String, Long> sizes) {
        return sizes.values().stream()
                .sorted(Comparator.reverseOrder())
                .limit(LargePrefixesQuery.MAX_RANKED)
                .toList();
    }

    @Test
    void pagesOfWritesCoverEachChangeOnce() {
        for (int i = 0; i < 1000; i++) put("a/" + i % 7, "v", 0);
        state.commit(StateStore.Durability.SYNC).join();
        tickNanos = QueryBudget.SLICE_NANOS;
        List<Long> counts = new ArrayList<>();
        for (Optional<byte[]> next = Optional.of(EMPTY); next.isPresent(); ) {
            var page =
                    new BusyPrefixesQuery(state.kv(), state.storage())
                            .execute(context("from", Latin1Strings.of(next.get())));
            counts.add(page.total());
            next = page.next();
        }
        assertTrue(counts.size() > 1);
        assertEquals(1000, counts.stream().mapToLong(Long::longValue).sum());
    }

    private List<LockQueuesQuery.Queue> findQueues(String text) {
        List<LockQueuesQuery.Queue> queues = new ArrayList<>();
        for (Optional<byte[]> next = Optional.of(EMPTY); next.isPresent(); ) {
            var page =
                    new LockQueuesQuery(state.kv())
                            .execute(context("text", text, "from", Latin1Strings.of(next.get())));
            queues.addAll(page.rows());
            next = page.next();
        }
        return queues;
    }

    /** Returns each queue as the keys of its claims. */
    private List<List<String>> listQueues(String text) {
        return findQueues(text).stream()
                .map(queue ->
                        queue.claims().stream()
                                .map(claim -> Latin1Strings.of(claim.key()))
                                .toList())
                .toList();
    }

    @Test
    void eachLockIsListedOnceWithOnlyItsClaimsAndThoseWithWaitersFirst() {
        for (long lease : new long[] {0x1a, 0x2b, -3}) apply(new Command.LeaseGrant(lease, 60));
        List<List<String>> expected = new ArrayList<>();
        for (int i = 100; i < 300; i++) {
            String name = "lock" + i + "/";
            put(name + "config", "v", 0);
            put(name + "2b-1", "", 0x2b);
            put(name + "1a", "", 0x1a);
            put(name + "1ab", "another lease's name", 0x1a);
            put(name + "2/-3", "a nested lock, between the claims", -3);
            expected.add(i - 100, List.of(name + "2b-1", name + "1a"));
            expected.add(List.of(name + "2/-3"));
        }
        assertEquals(expected, listQueues(""));
        assertEquals(List.of(expected.get(199), expected.get(399)), listQueues("LOCK299"));

        tickNanos = QueryBudget.SLICE_NANOS;
        assertEquals(expected, listQueues(""));
        for (int i = 0; i < 1000; i++) put("lock299/data" + i, "v", 0);
        assertEquals(List.of(), listQueues("lock299").getFirst(), "a partial scan names no holder");
    }

    @Test
    void claimThatWaitsForAnOlderKeyIsNoHolderUnlessItIsOfTheJavaClient() {
        apply(new Command.LeaseGrant(0x1a, 60));
        put("a-newer/1a", "", 0x1a);
        for (String name : List.of("a-newer", "data", "deleted", "labeled", "suffixed")) {
            put(name + "/z", "v", 0);
            put(name + "/x", "v", 0);
        }
        delete("deleted/x");
        delete("deleted/z");
        put("nested/eu/1a", "", 0x1a);
        for (String key : List.of("data/1a", "deleted/1a", "nested/1a", "suffixed/1a-1")) {
            put(key, "", 0x1a);
        }
        put("labeled/1a", "owner=7@app requested=2020-01-01T00:00:00Z", 0x1a);

        List<String> states = new ArrayList<>();
        for (LockQueuesQuery.Queue queue : findQueues("")) {
            assertEquals(queue.blockedBy().isEmpty(), queue.breakable());
            states.add(
                    queue.blockedBy()
                            .map(key -> "waits for " + Latin1Strings.of(key))
                            .orElse(Latin1Strings.of(queue.key())));
        }

        assertEquals(
                List.of(
                        "waits for data/z",
                        "waits for nested/eu/1a",
                        "a-newer/",
                        "deleted/",
                        "labeled/",
                        "nested/eu/",
                        "suffixed/"),
                states);
    }

    @Test
    void lockIsFoundByTheKeyOrLeaseOfAnyOfItsClaims() {
        for (long lease : new long[] {0x1a, 0x2b, 0x3c}) apply(new Command.LeaseGrant(lease, 60));
        put("lock/2b", "", 0x2b);
        put("lock/1a", "", 0x1a);
        put("lock/2b-1", "", 0x2b);
        put("other/3c", "", 0x3c);
        for (String text : List.of("lock/2b", " lock/1a ", "2B", "000000000000002b", "43")) {
            assertEquals(
                    List.of(List.of("lock/2b", "lock/1a", "lock/2b-1")), listQueues(text), text);
        }
        assertEquals(List.of(), listQueues("2"), "a part of a lease ID is no match");
    }

    @Test
    void pagesOfHistorySizesCountEachUncompactedVersionOnce() {
        put("k000", "compacted", 0);
        for (int round = 0; round < 3; round++) {
            for (int i = 0; i < 1000; i++) put("k%03d".formatted(i), "v".repeat(100), 0);
            if (round == 0) apply(new Command.Compact(state.revision(), false));
        }
        delete("k500");
        tickNanos = QueryBudget.SLICE_NANOS;
        List<HistorySizeQuery.Page> pages = new ArrayList<>();
        for (Optional<byte[]> next = Optional.of(EMPTY);
                next.isPresent();
                next = pages.getLast().next()) {
            pages.add(
                    new HistorySizeQuery(state.kv())
                            .execute(context("from", Latin1Strings.of(next.get()))));
        }

        int deletion = 4 + HistorySizeQuery.RECORD_OVERHEAD_BYTES;
        int put = deletion + 100;
        assertTrue(pages.size() > 1);
        assertEquals(
                999 * put, pages.stream().mapToLong(HistorySizeQuery.Page::currentBytes).sum());
        assertEquals(
                2001 * put + deletion,
                pages.stream().mapToLong(HistorySizeQuery.Page::historyBytes).sum());
        enableAuthWithReadAccess("k", "l");
        assertThrows(
                EtcdException.class, () -> new HistorySizeQuery(state.kv()).execute(context()));
    }

    @Test
    void userWithoutAPasswordIsMarked() {
        apply(new AuthCommand.UserAdd("certificate", "", true));
        apply(new AuthCommand.UserAdd("password", "aGFzaA==", false));
        assertEquals(
                List.of(false, true),
                AccountQueries.listUsersAndRoles(context()).users().stream()
                        .map(AccountQueries.User::hasPassword)
                        .toList());
    }

    @Test
    void searchIgnoresCaseInAnyScriptAndGivesTheByteOffsetInBinaryData() {
        for (String word : List.of("Needle", "Привет", "ÉCOLE", "Οδός", "Việt", "𐐀𐐁")) {
            for (String before :
                    List.of("", "a", "\u00ff\u00c3", "\u00e2\u0082", "\u00f0\u009f\u0098\u0080")) {
                byte[] data =
                        Latin1Strings.toArray(
                                before
                                        + Latin1Strings.of(word.getBytes(StandardCharsets.UTF_8))
                                        + "\u00ff");
                for (String text :
                        List.of(word.toLowerCase(Locale.ROOT), word.toUpperCase(Locale.ROOT))) {
                    var matcher = new SubstringMatcher(text.getBytes(StandardCharsets.UTF_8));
                    assertEquals(before.length(), matcher.indexIn(data), text);
                    assertFalse(matcher.isIn(Arrays.copyOf(data, data.length - 2)), text);
                }
            }
        }
    }

    @Test
    void excerptNeverSplitsACharacter() {
        String text = "a\u00e9\u65e5\ud83d\ude00".repeat(3);
        byte[] value = text.getBytes(StandardCharsets.UTF_8);
        for (int from = -2; from < value.length; from++) {
            String excerpt = new String(Excerpts.of(value, from, from + 9), StandardCharsets.UTF_8);
            assertTrue(!excerpt.isEmpty() && text.contains(excerpt), excerpt);
        }
    }
}
