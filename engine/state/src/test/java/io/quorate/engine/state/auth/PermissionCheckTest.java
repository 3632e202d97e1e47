package io.quorate.engine.state.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.model.Permission;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/** Tests the result and the cost of checking keys against the permissions of several roles. */
final class PermissionCheckTest {
    private static final byte[] NO_RANGE_END = {};
    private static final byte[] UNBOUNDED = {0};

    /** Keys are runs of zeros after a one, so each is the immediate successor of the previous. */
    private static final int KEY_COUNT = 24;

    private int reads;

    @Test
    void resultEqualsThatOfCheckingEachKeyAgainstEachPermission() {
        for (int seed = 0; seed < 5_000; seed++) {
            var random = new Random(seed);
            Map<String, Role> roles = new HashMap<>();
            boolean[] readable = new boolean[KEY_COUNT + 1];
            boolean[] writable = new boolean[KEY_COUNT + 1];
            for (int role = random.nextInt(4); role >= 0; role--) {
                List<Permission> permissions = new ArrayList<>();
                for (int i = random.nextInt(6); i > 0; i--) {
                    Interval keys = Interval.random(random);
                    var permission = new Permission(random.nextInt(3), keys.key(), keys.rangeEnd());
                    permissions.add(permission);
                    keys.numbers().forEach(key -> readable[key] |= permission.allowsReads());
                    keys.numbers().forEach(key -> writable[key] |= permission.allowsWrites());
                }
                roles.put("role" + role, new Role("role" + role, permissions));
            }
            var state = new AuthState(true, 1, Map.of(), roles);
            List<String> roleNames = new ArrayList<>(roles.keySet());
            roleNames.add("unknown");
            check(state, new Caller("u", 1, roleNames), readable, writable, random, "seed " + seed);
        }
    }

    private static void check(
            AuthState state,
            Caller caller,
            boolean[] readable,
            boolean[] writable,
            Random random,
            String seed) {
        IntPredicate mayRead = key -> readable[key];
        Interval range = Interval.random(random);
        assertEquals(
                range.numbers().allMatch(mayRead),
                passes(() -> state.requireRead(caller, range.key(), range.rangeEnd())),
                seed);
        assertEquals(
                range.numbers().allMatch(key -> writable[key]),
                passes(() -> state.requireWrite(caller, range.key(), range.rangeEnd())),
                seed);

        int[] numbers = random.ints(1 + random.nextInt(4), 0, KEY_COUNT).distinct().toArray();
        List<byte[]> keys =
                IntStream.of(numbers).sorted().mapToObj(PermissionCheckTest::adjacentKey).toList();
        assertEquals(
                IntStream.of(numbers).allMatch(mayRead),
                passes(() -> state.requireReadOnKeys(caller, keys)),
                seed);

        List<KeySpan> spans = state.readableSpans(caller);
        for (int number = 0; number < KEY_COUNT; number++) {
            byte[] key = adjacentKey(number);
            assertEquals(readable[number], spans.stream().anyMatch(s -> s.contains(key)), seed);
        }
    }

    @Test
    void noCheckReadsThePermissionsOfARoleAgain() {
        var permissions = counted(1_000, i -> range(4 * i, 4 * i + 2));
        Map<String, Role> roles = new HashMap<>(Map.of("team", new Role("team", permissions)));
        Map<String, User> users = new HashMap<>();
        for (int i = 0; i < 120; i++) {
            // No two users have the same roles.
            String name = "user" + i;
            roles.put(name, new Role(name, List.of(range(5_000 + i, 5_001 + i))));
            users.put(name, new User(name, new byte[0], List.of("team", name), true, false));
        }

        reads = 0;
        for (int revision = 1; revision <= 2; revision++) {
            var state = new AuthState(true, revision, users, roles);
            for (String user : users.keySet()) {
                state.requireRead(new Caller(user, revision), key(400), key(402));
                state.requireWrite(
                        new Caller("external", revision, List.of("team", user)),
                        key(401),
                        NO_RANGE_END);
            }
        }
        assertEquals(0, reads);
    }

    @Test
    void fewOfAMillionKeysOfALeaseAreRead() {
        var role = new Role("role", List.of(range(0, 777_777), range(777_778, 2_000_000)));
        new AuthState(true, 1, Map.of(), Map.of("role", role))
                .requireWriteOnKeys(
                        new Caller("u", 1, List.of("role")), counted(1_000_000, i -> key(2 * i)));
        assertTrue(reads < 100, reads + " reads");
    }

    /** The keys with the numbers from {@code first} to {@code last}, or all from {@code first}. */
    private record Interval(int first, int last) {
        static Interval random(Random random) {
            int first = random.nextInt(KEY_COUNT);
            return new Interval(first, Math.min(KEY_COUNT, first + random.nextInt(8)));
        }

        byte[] key() {
            return adjacentKey(first);
        }

        byte[] rangeEnd() {
            if (first == last) return NO_RANGE_END;
            return last == KEY_COUNT ? UNBOUNDED : adjacentKey(last + 1);
        }

        IntStream numbers() {
            return IntStream.rangeClosed(first, last);
        }
    }

    private static byte[] adjacentKey(int number) {
        byte[] key = new byte[1 + number];
        key[0] = 1;
        return key;
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static Permission range(int from, int to) {
        return new Permission(Permission.READWRITE, key(from), key(to));
    }

    private static boolean passes(Runnable check) {
        try {
            check.run();
            return true;
        } catch (EtcdException denied) {
            return false;
        }
    }

    private <T> List<T> counted(int size, IntFunction<T> element) {
        return new AbstractList<>() {
            @Override
            public int size() {
                return size;
            }

            @Override
            public T get(int index) {
                reads++;
                return element.apply(index);
            }
        };
    }
}
