package io.quorate.engine.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.IntStream;

/** Tests {@link StateWriter#memoryBytes()}, and the compact form of the keys of a lease. */
class StateMemoryTest {
    private static final List<String> KEYS =
            IntStream.range(0, 1000).mapToObj("key%04d"::formatted).toList();

    private final StateMachineFixture fixture = new StateMachineFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    private long memoryBytes() {
        return fixture.state.storage().memoryBytes();
    }

    private void put(String key, long lease) {
        fixture.apply(new Command.Put(Requests.bytes(key), Requests.EMPTY, lease));
    }

    @Test
    void deletionNeverIncreasesUsageAndCompactionReleasesIt() {
        long empty = memoryBytes();
        for (String key : KEYS) put(key, 0);
        for (String key : KEYS) {
            long before = memoryBytes();
            fixture.delete(key);
            assertTrue(memoryBytes() <= before, key);
        }
        put("last", 0);
        fixture.compact(fixture.state.revision());
        fixture.finishCompaction();
        assertTrue(memoryBytes() < empty + 20, memoryBytes() + " bytes");
    }

    @Test
    void restartRestoresUsage() {
        fixture.apply(new Command.LeaseGrant(7, 60));
        for (int round = 0; round < 10; round++) for (String key : KEYS) put(key, 7);
        long before = memoryBytes();
        fixture.restart();
        assertEquals(before, memoryBytes());
    }

    @Test
    void leasesAndRolesCountUntilTheyAreRemoved() {
        long empty = memoryBytes();
        fixture.apply(new Command.LeaseGrant(7, 60));
        long withLease = memoryBytes();
        assertTrue(withLease > empty);
        String role = "r".repeat(10_000);
        fixture.apply(new AuthCommand.RoleAdd(role));
        assertTrue(memoryBytes() > withLease + role.length());
        fixture.apply(new AuthCommand.RoleDelete(role));
        fixture.apply(new Command.LeaseRevoke(7));
        assertEquals(empty, memoryBytes());
    }

    @Test
    void keysOfLeaseAreSortedViewThatLaterCommandsDoNotChange() {
        long[] leases = {-1, -2, 1, Long.MAX_VALUE, Long.MIN_VALUE};
        for (long lease : leases) {
            fixture.apply(new Command.LeaseGrant(lease, 60));
            for (String key : KEYS.reversed()) put(lease + key, lease);
        }
        for (long lease : leases) {
            List<byte[]> keys = fixture.state.leases().keys(lease);
            fixture.apply(new Command.LeaseRevoke(lease));
            assertEquals(
                    KEYS.stream().map(key -> lease + key).toList(),
                    keys.stream().map(Requests::text).toList());
            assertEquals(lease + KEYS.get(500), Requests.text(keys.get(500)));
        }
        assertEquals(0, fixture.state.kv().keyCount());
    }
}
