package io.quorate.spi.witness.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.witness.WitnessStore;
import io.quorate.spi.witness.WitnessStore.Versioned;
import io.quorate.spi.witness.WitnessStoreProvider;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** The contract of {@link WitnessStore} as tests. Runs on JUnit 5.11 and later. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
public abstract class WitnessStoreContract {
    private static final String NAME = "record";
    private static final int WRITERS = 4;

    /** Returns the provider under test. */
    protected abstract WitnessStoreProvider provider();

    /** Returns the URL of a new, empty location, without a trailing slash. */
    protected abstract URI newLocation() throws Exception;

    /** Returns a valid URL at which all calls fail, such as that of a bucket that is forbidden. */
    protected abstract URI failingLocation() throws Exception;

    /** Returns valid settings; none by default. */
    protected Map<String, String> settings() throws Exception {
        return Map.of();
    }

    /**
     * Returns the URL at which the second member finds a location; by default the same one.
     * Override it to test through a second mount or gateway, which has its own caches and locks.
     */
    protected URI peerLocation(URI location) throws Exception {
        return location;
    }

    /** Returns the number of times that each race is run; 50 by default. */
    protected int rounds() {
        return 50;
    }

    /** Opens a store with {@link #settings}, as a member does. */
    protected final WitnessStore open(URI url) throws Exception {
        return provider().open(url, new Settings("witness store " + provider().name(), settings()));
    }

    /** The provider is named like its scheme, and has the SPI version of this TCK. */
    @Test
    public void providerDescribesItself() throws Exception {
        assertTrue(provider().name().matches("[a-z0-9-]+"), "invalid name " + provider().name());
        assertEquals(newLocation().getScheme(), provider().name());
        assertFalse(provider().description().isBlank(), "the description is blank");
        assertEquals(WitnessStoreProvider.SPI_MAJOR, provider().spiMajor());
        assertTrue(provider().spiMinor() <= WitnessStoreProvider.SPI_MINOR);
    }

    /** A misspelled setting fails the start with a message that names it. */
    @Test
    public void unknownSettingIsRejected() throws Exception {
        Map<String, String> values = new HashMap<>(settings());
        values.put("no-such-setting", "1");
        var settings = new Settings("witness store", values);
        URI url = newLocation();
        Exception e =
                assertThrows(
                        IllegalArgumentException.class,
                        () -> provider().open(url, settings).close());
        assertTrue(String.valueOf(e.getMessage()).contains("no-such-setting"), e::toString);
    }

    /** Every permitted name and value is preserved after the store is closed. */
    @Test
    public void valuesArePreserved() throws Exception {
        var printable = new StringBuilder();
        for (int i = 0; i < WitnessStore.MAX_VALUE_LENGTH; i++) {
            printable.append((char) (' ' + i % 95));
        }
        Map<String, String> values =
                Map.of("a", " ", "a-1", "x ", "-", "\"", "z9".repeat(64), printable.toString());
        Map<String, Versioned> written = new HashMap<>();
        URI url = newLocation();
        try (WitnessStore store = open(url)) {
            for (var entry : values.entrySet()) {
                written.put(entry.getKey(), write(store, entry.getKey(), null, entry.getValue()));
            }
        }
        try (WitnessStore store = open(URI.create(url + "/"))) {
            for (var entry : written.entrySet()) {
                assertEquals(Optional.of(entry.getValue()), store.read(entry.getKey()));
            }
        }
    }

    /** Each write has a new version, which the other member can read and replace. */
    @Test
    public void writesAreVisibleToThePeer() throws Exception {
        URI url = newLocation();
        try (WitnessStore first = open(url);
                WitnessStore second = open(peerLocation(url))) {
            Set<String> versions = new HashSet<>();
            Optional<Versioned> current = Optional.empty();
            for (int i = 0; i < 20; i++) {
                WitnessStore store = i % 2 == 0 ? first : second;
                assertEquals(current, store.read(NAME), "the read is stale");
                Versioned written = write(store, NAME, versionOf(current), "value " + i);
                assertTrue(versions.add(written.version()), "a version has recurred");
                current = Optional.of(written);
                assertEquals(current, store.read(NAME));
            }
        }
    }

    /** A write that expects no record does not replace one. */
    @Test
    public void creationFailsIfRecordExists() throws Exception {
        try (WitnessStore store = open(newLocation())) {
            Versioned first = write(store, NAME, null, "first");
            assertEquals(Optional.empty(), store.compareAndSet(NAME, null, "second"));
            assertEquals(Optional.of(first), store.read(NAME));
        }
    }

    /** A write that expects any earlier version changes nothing, however late it arrives. */
    @Test
    public void writeFailsIfVersionIsOld() throws Exception {
        try (WitnessStore store = open(newLocation())) {
            List<String> oldVersions = new ArrayList<>();
            Versioned current = write(store, NAME, null, "first");
            for (int i = 0; i < 5; i++) {
                oldVersions.add(current.version());
                current = write(store, NAME, current.version(), "value " + i);
            }
            for (String old : oldVersions) {
                assertEquals(
                        Optional.empty(), store.compareAndSet(NAME, old, "late " + old.hashCode()));
            }
            assertEquals(Optional.of(current), store.read(NAME));
        }
    }

    /** A write that expects a version does not create a record, as after the record was lost. */
    @Test
    public void writeFailsIfRecordIsMissing() throws Exception {
        try (WitnessStore lost = open(newLocation());
                WitnessStore store = open(newLocation())) {
            String version = write(lost, NAME, null, "first").version();
            assertEquals(Optional.empty(), store.compareAndSet(NAME, version, "second"));
            assertEquals(Optional.empty(), store.read(NAME));
        }
    }

    /** A version of a record that was lost does not match the record that has taken its place. */
    @Test
    public void writeFailsIfRecordWasRecreated() throws Exception {
        try (WitnessStore lost = open(newLocation());
                WitnessStore store = open(newLocation())) {
            String version = write(lost, NAME, null, "first").version();
            Versioned recreated = write(store, NAME, null, "second");
            assertEquals(Optional.empty(), store.compareAndSet(NAME, version, "third"));
            assertEquals(Optional.of(recreated), store.read(NAME));
        }
    }

    /** Of concurrent writes that expect no record, at most one succeeds. */
    @Test
    public void concurrentCreationsHaveOneWinner() throws Exception {
        URI url = newLocation();
        try (WitnessStore first = open(url);
                WitnessStore second = open(peerLocation(url))) {
            for (int round = 0; round < rounds(); round++) {
                race(first, second, "record-" + round, null);
            }
        }
    }

    /** Of concurrent writes that expect the same version, at most one succeeds. */
    @Test
    public void concurrentReplacementsHaveOneWinner() throws Exception {
        URI url = newLocation();
        try (WitnessStore first = open(url);
                WitnessStore second = open(peerLocation(url))) {
            String version = write(first, NAME, null, "first").version();
            for (int round = 0; round < rounds(); round++) {
                version = race(first, second, NAME, version);
            }
        }
    }

    /** Runs concurrent writes, checks that one has taken effect, and returns its version. */
    private static String race(
            WitnessStore first, WitnessStore second, String name, @Nullable String expected)
            throws Exception {
        var start = new CyclicBarrier(WRITERS);
        String prefix = UUID.randomUUID() + " ";
        List<Callable<Optional<Versioned>>> writers = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
            WitnessStore store = i % 2 == 0 ? first : second;
            String value = prefix + i;
            writers.add(() -> {
                start.await();
                return store.compareAndSet(name, expected, value)
                        .map(version -> new Versioned(value, version));
            });
        }
        List<Versioned> winners = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(WRITERS)) {
            for (Future<Optional<Versioned>> result : threads.invokeAll(writers)) {
                result.get().ifPresent(winners::add);
            }
        }
        assertTrue(winners.size() <= 1, "several writes have succeeded: " + winners);
        Optional<Versioned> stored = first.read(name);
        assertEquals(stored, second.read(name), "the members read different versions");
        // After an internal retry, the write that has taken effect may report failure.
        assertTrue(
                stored.isPresent() && stored.get().value().startsWith(prefix),
                "no write has taken effect");
        if (!winners.isEmpty()) {
            assertEquals(winners.getFirst(), stored.get(), "a failed write has taken effect");
        }
        return stored.get().version();
    }

    /** Invalid names and values are rejected, and nothing is written. */
    @Test
    public void invalidArgumentsAreRejected() throws Exception {
        try (WitnessStore store = open(newLocation())) {
            for (String name : List.of("", "A", "a/b", "..", "a.1", "a\n", "a".repeat(129))) {
                assertThrows(IllegalArgumentException.class, () -> store.read(name), name);
                assertThrows(
                        IllegalArgumentException.class,
                        () -> store.compareAndSet(name, null, "value"),
                        name);
            }
            String tooLong = "a".repeat(WitnessStore.MAX_VALUE_LENGTH + 1);
            for (String value : List.of("", "a\n", "é", tooLong)) {
                assertThrows(
                        IllegalArgumentException.class,
                        () -> store.compareAndSet(NAME, null, value),
                        value);
            }
            assertEquals(Optional.empty(), store.read(NAME));
        }
    }

    /** A failing store opens, and then reports neither a missing record nor a failed condition. */
    @Test
    public void failureIsAnException() throws Exception {
        String version;
        try (WitnessStore store = open(newLocation())) {
            version = write(store, NAME, null, "first").version();
        }
        try (WitnessStore store = open(failingLocation())) {
            assertThrows(IOException.class, () -> store.read(NAME));
            assertThrows(IOException.class, () -> store.compareAndSet(NAME, null, "second"));
            assertThrows(IOException.class, () -> store.compareAndSet(NAME, version, "third"));
        }
    }

    /** A call on an interrupted thread may fail, but later calls work. */
    @Test
    public void storeSurvivesInterrupt() throws Exception {
        try (WitnessStore store = open(newLocation())) {
            Thread.currentThread().interrupt();
            try {
                store.compareAndSet("interrupted", null, "value");
            } catch (IOException e) {
                // The outcome is unknown.
            } finally {
                Thread.interrupted();
            }
            assertEquals(Optional.of(write(store, NAME, null, "value")), store.read(NAME));
        }
    }

    /** A store can be closed twice. */
    @Test
    public void closeIsIdempotent() throws Exception {
        WitnessStore store = open(newLocation());
        write(store, NAME, null, "value");
        store.close();
        store.close();
    }

    private static Versioned write(
            WitnessStore store, String name, @Nullable String expected, String value)
            throws IOException {
        Optional<String> version = store.compareAndSet(name, expected, value);
        assertTrue(version.isPresent(), "a write that expects the current version has failed");
        return new Versioned(value, version.get());
    }

    private static @Nullable String versionOf(Optional<Versioned> record) {
        return record.map(Versioned::version).orElse(null);
    }
}
