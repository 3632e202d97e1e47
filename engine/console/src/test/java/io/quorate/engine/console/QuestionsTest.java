package io.quorate.engine.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.text.Bytes;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.fixtures.InMemoryStorageEnv;
import io.quorate.engine.state.AuthCommand;
import io.quorate.engine.state.Caller;
import io.quorate.engine.state.Command;
import io.quorate.engine.state.EtcdException;
import io.quorate.engine.state.Permission;
import io.quorate.engine.state.StateMachine;
import io.quorate.spi.storage.Applied;
import io.quorate.spi.storage.StateStore;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/** The questions over a real state, held against a plain map of the keys. */
class QuestionsTest {
    private static final byte[] NONE = {};

    private final StateMachine state =
            StateMachine.open(new MemoryStorageProvider().openState(new InMemoryStorageEnv()));
    private final TreeMap<String, String> model = new TreeMap<>();
    private long index;

    /** How far the clock moves with each look at it. */
    private long tickNanos;

    private void apply(Command command) {
        state.apply(command, state.auth().root(), new Applied(++index, 1));
    }

    private void put(String key, String value, long lease) {
        apply(
                new Command.Put(
                        Bytes.toArray(key), Bytes.toArray(value), lease, false, false, false));
        model.put(key, value);
    }

    private void delete(String key) {
        apply(new Command.DeleteRange(Bytes.toArray(key), NONE, false));
        model.remove(key);
    }

    /** Switches auth on; alice may read the ranges, each a first key and an end. */
    private void aliceReads(String... ranges) {
        for (String name : List.of("root", "alice")) {
            apply(new AuthCommand.UserAdd(name, "", true));
            apply(new AuthCommand.RoleAdd(name));
            apply(new AuthCommand.UserGrantRole(name, name));
        }
        for (int i = 0; i < ranges.length; i += 2) {
            var right =
                    new Permission(
                            Permission.READ,
                            Bytes.toArray(ranges[i]),
                            Bytes.toArray(ranges[i + 1]));
            apply(new AuthCommand.RoleGrantPermission("alice", Optional.of(right)));
        }
        apply(new AuthCommand.Enable());
    }

    /** Alice asks, with names and bytes in turn. */
    private Inquiry asking(String... arguments) {
        Map<String, String> fields = new HashMap<>();
        for (int i = 0; i < arguments.length; i += 2) {
            fields.put(
                    arguments[i],
                    Base64.getEncoder().encodeToString(Bytes.toArray(arguments[i + 1])));
        }
        AtomicLong clock = new AtomicLong();
        var lane = new SlowLane(() -> clock.addAndGet(tickNanos), clock::addAndGet);
        var alice = new Caller("alice", state.auth().revision());
        return new Inquiry(
                new Arguments(fields),
                new Viewer(alice, state.auth()),
                new Effort(lane, () -> false));
    }

    private List<String> walk(String prefix) {
        List<String> keys = new ArrayList<>();
        for (Optional<byte[]> next = Optional.of(NONE); next.isPresent(); ) {
            var page =
                    new Children(state).answer(asking("key", prefix, "from", Bytes.of(next.get())));
            for (Children.Child child : page.rows()) {
                String key = Bytes.of(child.key());
                List<String> below = child.folder() ? walk(key) : List.of(key);
                assertEquals(below.size(), child.keys(), key);
                keys.addAll(below);
            }
            next = page.next();
        }
        return keys;
    }

    private List<String> search(String text) {
        List<String> keys = new ArrayList<>();
        for (Optional<byte[]> next = Optional.of(NONE); next.isPresent(); ) {
            var page = new Search(state).answer(asking("text", text, "from", Bytes.of(next.get())));
            assertEquals(model.size(), page.total());
            for (Search.Hit hit : page.rows()) if (!hit.deleted()) keys.add(Bytes.of(hit.key()));
            next = page.next();
        }
        return keys;
    }

    @Test
    void treeAndSearchTellEachReadableKeyOnceAndNoOther() {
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
        tickNanos = Effort.TURN_NANOS;
        assertEquals(List.copyOf(model.keySet()), walk(""));

        aliceReads("/a/a", "a/b", "b/b", "\0");
        model.headMap("/a/a").clear();
        model.subMap("a/b", "b/b").clear();
        assertEquals(List.copyOf(model.keySet()), walk(""));
        for (String text : List.of("a", "aab", "abab/")) {
            assertEquals(
                    model.keySet().stream().filter(key -> key.contains(text)).toList(),
                    search(text.toUpperCase(Locale.ROOT)));
        }
    }

    @Test
    void noQuestionTellsOfKeysThatTheUserMayNotRead() {
        for (int lease = 1; lease <= 2; lease++) {
            apply(new Command.LeaseGrant(lease, 60));
            put("lock/" + lease, "v", lease);
        }
        state.commit(StateStore.Durability.FORCE).join();
        assertEquals(2, new Queues(state).answer(asking()).rows().getFirst().length());

        aliceReads("lock/2", "");
        assertEquals(List.of(), new Queues(state).answer(asking()).rows());
        assertEquals(7, new LargePrefixes(state).answer(asking()).rows().getFirst().bytes());
        assertEquals(1, new BusyPrefixes(state).answer(asking()).total());
        assertEquals(1, Accounts.list(asking()).users().size());
        assertThrows(
                EtcdException.class, () -> new KeyHistory(state).answer(asking("key", "lock/1")));
        assertThrows(EtcdException.class, () -> Accounts.may(asking("user", "another")));
        assertThrows(
                EtcdException.class, () -> new Support(null, null, null, null).answer(asking()));
    }

    @Test
    void aUserHearsOnlyOfLeasesThatItsKeysName() {
        assertTrue(asking().viewer().mayKnowLeaseOf(List.of()));

        aliceReads("own", "");
        Viewer alice = asking().viewer();
        byte[] own = Bytes.toArray("own");
        assertTrue(alice.mayKnowLeaseOf(List.of(own)));
        assertFalse(alice.mayKnowLeaseOf(List.of(own, Bytes.toArray("other"))));
        assertFalse(alice.mayKnowLeaseOf(List.of()));
    }

    @Test
    void aHistoryCrossesDeletionsAndEndsAtTheCompaction() {
        put("a", "2", 0);
        put("a", "3", 0);
        put("b", "4", 0);
        delete("a");
        put("a", "6", 0);
        apply(new Command.Compact(4, false));
        assertEquals(
                List.of(
                        new KeyHistory.Change(6, 6, true, false),
                        new KeyHistory.Change(5, 5, false, true),
                        new KeyHistory.Change(3, 4, false, false)),
                new KeyHistory(state).answer(asking("key", "a")).rows());
    }

    @Test
    void aLargeFolderIsFoundBehindManySmallOnes() {
        for (int i = 100; i < 400; i++) {
            put("a" + i + "/k", "v", 0);
            put("z/" + i, "12345", 0);
        }
        Areas.Area first = new LargePrefixes(state).answer(asking()).rows().getFirst();
        assertEquals("z/", Bytes.of(first.key()));
        assertEquals(3000, first.bytes());
    }
}
