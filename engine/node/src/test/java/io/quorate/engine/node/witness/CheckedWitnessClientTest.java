package io.quorate.engine.node.witness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.membership.WitnessClient;
import io.quorate.spi.witness.WitnessStore;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Phaser;

class CheckedWitnessClientTest {
    private enum Defect {
        NONE,
        UNREACHABLE,
        READ_ONLY,
        REFUSES_WRITES,
        IGNORES_ABSENCE,
        IGNORES_VERSION,
        IGNORES_BOTH,
        RACY_CREATION,
        RACY_REPLACEMENT
    }

    private final Store store = new Store();
    private final WitnessClient client = new CheckedWitnessClient(store, "a");

    @Test
    void storeIsTestedOncePerStart() {
        String version = client.compareAndSet("record", null, "first").join().orElseThrow();
        int writes = store.writes;
        assertEquals(
                Optional.of(new WitnessStore.Versioned("first", version)),
                client.read("record").join());
        assertEquals(writes, store.writes);

        assertTrue(new CheckedWitnessClient(store, "a").read("record").join().isPresent());
        store.defect = Defect.IGNORES_VERSION;
        assertFails("ignores the conditions", new CheckedWitnessClient(store, "a").read("record"));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "IGNORES_.*")
    void storeThatIgnoresAConditionIsNeverUsed(Defect defect) {
        store.defect = defect;
        assertFails("ignores the conditions", client.read("record"));
        // Another server behind the same address may pass a second test.
        store.defect = Defect.NONE;
        assertFails("set --witness-url to another one", client.compareAndSet("record", null, "a"));
        assertFalse(store.records.containsKey("record"));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "RACY_.*")
    void storeThatIsNotAtomicStaysRefusedAfterARestart(Defect defect) {
        store.defect = defect;
        assertFails("two concurrent writes", client.read("record"));
        store.defect = Defect.NONE;
        assertFails("two concurrent writes", new CheckedWitnessClient(store, "a").read("record"));
    }

    @Test
    void racesAreRunOncePerLocation() {
        client.read("record").join();
        int records = store.records.size();
        for (int i = 0; i < 2; i++) new CheckedWitnessClient(store, "a").read("record").join();
        assertEquals(records, store.records.size());
    }

    @Test
    void inconclusiveTestIsRepeated() {
        store.defect = Defect.UNREACHABLE;
        assertFails("unreachable", client.read("record"));
        store.defect = Defect.REFUSES_WRITES;
        assertFails("refused a write whose condition held", client.read("record"));
        store.defect = Defect.NONE;
        assertEquals(Optional.empty(), client.read("record").join());
    }

    @Test
    void readsFailWhileTheStoreIsReadOnly() {
        client.read("record").join();
        int writes = store.writes;
        store.defect = Defect.READ_ONLY;
        readTimes(CheckedWitnessClient.READS_PER_WRITE_TEST - 2);
        assertFails("read-only", client.read("record"));
        assertFails("read-only", client.read("record"));

        store.defect = Defect.NONE;
        readTimes(2 * CheckedWitnessClient.READS_PER_WRITE_TEST);
        assertEquals(writes, store.writes);
    }

    @Test
    void deletedTestRecordIsNotTakenForAnIgnoredCondition() {
        client.read("record").join();
        store.records.clear();
        readTimes(CheckedWitnessClient.READS_PER_WRITE_TEST);
        assertEquals(
                1,
                store.records.keySet().stream().filter(name -> name.startsWith("test-")).count());
    }

    private void readTimes(int count) {
        for (int i = 0; i < count; i++) client.read("record").join();
    }

    private static void assertFails(String message, CompletableFuture<?> call) {
        var failure = assertThrows(CompletionException.class, call::join);
        assertTrue(failure.toString().contains(message), failure::toString);
    }

    private static final class Store implements WitnessStore {
        final Map<String, Versioned> records = new HashMap<>();
        Defect defect = Defect.NONE;
        private final Phaser checked = new Phaser(CheckedWitnessClient.RACE_WRITERS);
        int writes;

        @Override
        public synchronized Optional<Versioned> read(String name) throws IOException {
            if (defect == Defect.UNREACHABLE) throw new IOException("unreachable");
            return Optional.ofNullable(records.get(name));
        }

        @Override
        public Optional<String> compareAndSet(
                String name, @Nullable String expectedVersion, String value) throws IOException {
            Defect racy = expectedVersion == null ? Defect.RACY_CREATION : Defect.RACY_REPLACEMENT;
            if (defect == racy && name.startsWith("race-")) {
                boolean accepted = accepts(name, expectedVersion);
                checked.arriveAndAwaitAdvance();
                return putIf(accepted, name, value);
            }
            synchronized (this) {
                return putIf(accepts(name, expectedVersion), name, value);
            }
        }

        private boolean accepts(String name, @Nullable String expectedVersion) throws IOException {
            if (defect == Defect.READ_ONLY) throw new IOException("read-only");
            boolean holds =
                    Objects.equals(
                            expectedVersion, read(name).map(Versioned::version).orElse(null));
            return switch (defect) {
                case NONE, UNREACHABLE, READ_ONLY, RACY_CREATION, RACY_REPLACEMENT -> holds;
                case REFUSES_WRITES -> false;
                case IGNORES_ABSENCE -> holds || expectedVersion == null;
                case IGNORES_VERSION -> holds || expectedVersion != null;
                case IGNORES_BOTH -> true;
            };
        }

        private synchronized Optional<String> putIf(boolean accepted, String name, String value) {
            if (!accepted) return Optional.empty();
            String version = Integer.toString(++writes);
            records.put(name, new Versioned(value, version));
            return Optional.of(version);
        }

        @Override
        public void close() {}
    }
}
