package io.quorate.spi.backup.tck;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.backup.BackupStoreProvider;
import io.quorate.spi.backup.Listing;
import io.quorate.spi.plugin.Settings;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** The contract of {@link BackupStore} as tests. Runs on JUnit 5.11 and later. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
public abstract class BackupStoreContract {
    private static final int THREADS = 4;
    private static final Listing EMPTY = new Listing(List.of(), List.of());

    /** One more than a page of an S3 listing. */
    private static final int MANY_OBJECTS = 1001;

    /** Returns the provider under test. */
    protected abstract BackupStoreProvider provider();

    /**
     * Returns the URL of a new, empty location, without a trailing slash. Appending a letter to it
     * must give another one.
     */
    protected abstract URI newLocation() throws Exception;

    /** Returns a valid URL at which all calls fail, such as that of a bucket that is forbidden. */
    protected abstract URI failingLocation() throws Exception;

    /** Returns valid settings; none by default. */
    protected Map<String, String> settings() throws Exception {
        return Map.of();
    }

    /** Opens a store with {@link #settings}, as a member does. */
    protected final BackupStore open(URI url) throws Exception {
        return provider().open(url, new Settings("backup store " + provider().name(), settings()));
    }

    /** The provider is named like its scheme, and has the SPI version of this TCK. */
    @Test
    public void providerDescribesItself() throws Exception {
        assertTrue(provider().name().matches("[a-z0-9-]+"), "invalid name " + provider().name());
        assertEquals(newLocation().getScheme(), provider().name());
        assertFalse(provider().description().isBlank(), "the description is blank");
        assertEquals(BackupStoreProvider.SPI_MAJOR, provider().spiMajor());
        assertTrue(provider().spiMinor() <= BackupStoreProvider.SPI_MINOR);
    }

    /** A misspelled setting fails the start with a message that names it. */
    @Test
    public void unknownSettingIsRejected() throws Exception {
        Map<String, String> values = new HashMap<>(settings());
        values.put("no-such-setting", "1");
        var settings = new Settings("backup store", values);
        URI url = newLocation();
        Exception e =
                assertThrows(
                        IllegalArgumentException.class,
                        () -> provider().open(url, settings).close());
        assertTrue(String.valueOf(e.getMessage()).contains("no-such-setting"), e::toString);
    }

    /** Objects of every permitted size, and with every kind of name, are returned unchanged. */
    @Test
    public void contentIsPreserved() throws Exception {
        String longName = "a".repeat(200) + "/" + "B".repeat(200) + "/_-." + "9".repeat(107);
        Map<String, Integer> sizes =
                Map.of(
                        "empty",
                        0,
                        longName,
                        300_001,
                        "a/b/c/largest",
                        BackupStore.MAX_OBJECT_BYTES);
        try (BackupStore store = open(newLocation())) {
            for (Map.Entry<String, Integer> object : sizes.entrySet()) {
                byte[] content = content(object.getValue());
                store.put(object.getKey(), content);
                assertContent(content, store, object.getKey());
            }
        }
    }

    /** A store neither modifies nor keeps the caller's arrays. */
    @Test
    public void arraysAreNotShared() throws Exception {
        try (BackupStore store = open(newLocation())) {
            byte[] content = content(100);
            store.put("object", content);
            assertArrayEquals(content(100), content);
            content[0]++;
            store.get("object").orElseThrow()[1]++;
            assertContent(content(100), store, "object");
        }
    }

    /** Each change is visible at once to another store at the location, and survives its writer. */
    @Test
    public void changesAreVisibleToOtherStores() throws Exception {
        URI url = newLocation();
        try (BackupStore reader = open(URI.create(url + "/"))) {
            try (BackupStore writer = open(url)) {
                assertTrue(reader.get("d/object").isEmpty());
                assertEquals(EMPTY, reader.list("d"));
                for (int size : List.of(100, 10)) {
                    writer.put("d/object", content(size));
                    assertContent(content(size), reader, "d/object");
                    assertEquals(List.of(entry("object", size)), reader.list("d").objects());
                }
            }
            assertContent(content(10), reader, "d/object");
        }
    }

    /** A listing has exactly the direct children, also where names are prefixes of each other. */
    @Test
    public void listingHasOnlyDirectChildren() throws Exception {
        try (BackupStore store = open(newLocation())) {
            assertEquals(EMPTY, store.list(""));
            for (String name : List.of("a0", "a/z", "a/b/c/d", "a/b/e", "ab/x", "a.b", "a-b")) {
                store.put(name, content(name.length()));
            }
            assertEquals(
                    new Listing(
                            List.of(entry("a-b", 3), entry("a.b", 3), entry("a0", 2)),
                            List.of("a", "ab")),
                    store.list(""));
            assertEquals(new Listing(List.of(entry("z", 3)), List.of("b")), store.list("a"));
            assertEquals(new Listing(List.of(entry("e", 5)), List.of("c")), store.list("a/b"));
            assertEquals(EMPTY, store.list("a/missing"));
        }
    }

    /** A listing is complete, even if the service returns it in pages. */
    @Test
    public void largeListingIsComplete() throws Exception {
        try (BackupStore store = open(newLocation())) {
            inParallel(thread -> {
                for (int i = thread; i < MANY_OBJECTS; i += THREADS) {
                    store.put("d/" + (10_000 + i), content(1));
                }
            });
            List<Listing.Entry> expected = new ArrayList<>();
            for (int i = 0; i < MANY_OBJECTS; i++) expected.add(entry("" + (10_000 + i), 1));
            assertEquals(expected, store.list("d").objects());
        }
    }

    /** Locations do not see each other's objects, even if one URL is a prefix of the other. */
    @Test
    public void locationsAreIsolated() throws Exception {
        URI url = newLocation();
        try (BackupStore first = open(url);
                BackupStore second = open(URI.create(url + "x"))) {
            second.put("object", content(1));
            assertEquals(EMPTY, first.list(""));
            assertTrue(first.get("object").isEmpty());
            assertTrue(first.get("xobject").isEmpty());
        }
    }

    /** A deletion removes one object, and can be repeated. */
    @Test
    public void deletionIsIdempotent() throws Exception {
        try (BackupStore store = open(newLocation())) {
            store.delete("never/written");
            store.put("d/object", content(1));
            store.put("d/object2", content(2));
            store.delete("d/object");
            store.delete("d/object");
            assertTrue(store.get("d/object").isEmpty());
            assertEquals(List.of(entry("object2", 2)), store.list("d").objects());
            store.delete("d/object2");
            assertEquals(EMPTY, store.list("d"));
            store.put("d/object", content(3));
            assertContent(content(3), store, "d/object");
        }
    }

    /** While writers replace an object, readers get one of its versions, never a part or a mix. */
    @Test
    public void replacementIsAtomic() throws Exception {
        List<byte[]> versions = List.of(content(200_000), content(300_000));
        try (BackupStore store = open(newLocation())) {
            store.put("object", versions.getFirst());
            inParallel(thread -> {
                for (int i = 0; i < 20; i++) {
                    if (thread < versions.size()) store.put("object", versions.get(thread));
                    Optional<byte[]> read = store.get("object");
                    assertTrue(read.isPresent(), "the object disappeared");
                    assertTrue(
                            versions.stream().anyMatch(v -> Arrays.equals(v, read.orElseThrow())),
                            "read content that was never written");
                }
            });
        }
    }

    /** Names that could escape from the location, and oversized objects, are rejected. */
    @Test
    public void invalidArgumentsAreRejected() throws Exception {
        try (BackupStore store = open(newLocation())) {
            for (String name : List.of("../a", "a/../b", "/a", "a/", "a//b", ".a", "a b", "a%2f")) {
                assertThrows(
                        IllegalArgumentException.class, () -> store.put(name, content(1)), name);
                assertThrows(IllegalArgumentException.class, () -> store.get(name), name);
                assertThrows(IllegalArgumentException.class, () -> store.list(name), name);
                assertThrows(IllegalArgumentException.class, () -> store.delete(name), name);
            }
            assertThrows(IllegalArgumentException.class, () -> store.delete(""));
            assertThrows(
                    IllegalArgumentException.class,
                    () -> store.put("a", new byte[BackupStore.MAX_OBJECT_BYTES + 1]));
            assertEquals(EMPTY, store.list(""));
        }
    }

    /** A failing store can be opened, and does not pretend to be empty. */
    @Test
    public void failureIsNotAbsence() throws Exception {
        try (BackupStore store = open(failingLocation())) {
            assertThrows(IOException.class, () -> store.get("object"));
            assertThrows(IOException.class, () -> store.list(""));
            assertThrows(IOException.class, () -> store.put("object", content(1)));
            assertThrows(IOException.class, () -> store.delete("object"));
        }
    }

    /** An interrupt fails at most the call that it hits. */
    @Test
    public void storeSurvivesInterrupt() throws Exception {
        try (BackupStore store = open(newLocation())) {
            Thread.currentThread().interrupt();
            try {
                store.put("object", content(1));
            } catch (IOException permitted) {
                // The outcome is unknown.
            } finally {
                Thread.interrupted();
            }
            store.put("other", content(2));
            assertContent(content(2), store, "other");
        }
    }

    /** A store can be closed twice, whether or not it was used. */
    @Test
    public void closeIsIdempotent() throws Exception {
        for (boolean used : List.of(false, true)) {
            BackupStore store = open(newLocation());
            if (used) store.put("object", content(1));
            store.close();
            store.close();
        }
    }

    /** Returns random bytes, whose seed is their number. */
    private static byte[] content(int size) {
        byte[] content = new byte[size];
        new Random(size).nextBytes(content);
        return content;
    }

    private static Listing.Entry entry(String name, long size) {
        return new Listing.Entry(name, size);
    }

    private static void assertContent(byte[] expected, BackupStore store, String name)
            throws IOException {
        Optional<byte[]> actual = store.get(name);
        assertTrue(actual.isPresent(), name + " is missing");
        assertArrayEquals(expected, actual.orElseThrow(), name);
    }

    private interface Task {
        void run(int thread) throws IOException;
    }

    private static void inParallel(Task task) throws InterruptedException {
        List<Callable<Boolean>> tasks = new ArrayList<>();
        for (int i = 0; i < THREADS; i++) {
            int thread = i;
            tasks.add(() -> {
                task.run(thread);
                return true;
            });
        }
        try (ExecutorService executor = Executors.newFixedThreadPool(THREADS)) {
            for (Future<Boolean> result : executor.invokeAll(tasks)) assertTrue(result.get());
        } catch (ExecutionException e) {
            throw new AssertionError(e.getMessage(), e);
        }
    }
}
