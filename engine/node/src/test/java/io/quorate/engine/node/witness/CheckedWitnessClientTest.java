package io.quorate.engine.node.witness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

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

class CheckedWitnessClientTest {
    private enum Defect {
        NONE,
        UNREACHABLE,
        READ_ONLY,
        REFUSES_WRITES,
        IGNORES_ABSENCE,
        IGNORES_VERSION,
        IGNORES_BOTH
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
        assertEquals(1, store.records.size());
    }

    private void readTimes(int count) {
        for (int i = 0; i < count; i++) client.read("record").join();
    }

    private static void assertFails(String message, CompletableFuture<?> call) {
        var failure = assertThrows(CompletionException.class, call::join);
        assertTrue(failure.toString().contains(message), failure::toString);
    }

    /** Used by one thread at a time. */
    private static final class Store implements WitnessStore {
        final Map<String, Versioned> records = new HashMap<>();
        Defect defect = Defect.NONE;
        int writes;

        @Override
        public Optional<Versioned> read(String name) throws IOException {
            if (defect == Defect.UNREACHABLE) throw new IOException("unreachable");
            return Optional.ofNullable(records.get(name));
        }

        @Override
        public Optional<String> compareAndSet(
                String name, @Nullable String expectedVersion, String value) throws IOException {
            if (defect == Defect.READ_ONLY) throw new IOException("read-only");
            boolean holds =
                    Objects.equals(
                            expectedVersion, read(name).map(Versioned::version).orElse(null));
            boolean accepted =
                    switch (defect) {
                        case NONE, UNREACHABLE, READ_ONLY -> holds;
                        case REFUSES_WRITES -> false;
                        case IGNORES_ABSENCE -> holds || expectedVersion == null;
                        case IGNORES_VERSION -> holds || expectedVersion != null;
                        case IGNORES_BOTH -> true;
                    };
            if (!accepted) return Optional.empty();
            String version = Integer.toString(++writes);
            records.put(name, new Versioned(value, version));
            return Optional.of(version);
        }

        @Override
        public void close() {}
    }
}
