package io.quorate.backend.witnessfile;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.witnessfile.FileWitnessStore.Links;
import io.quorate.spi.witness.WitnessStore;
import io.quorate.spi.witness.WitnessStore.Versioned;
import io.quorate.spi.witness.WitnessStoreProvider;
import io.quorate.spi.witness.tck.WitnessStoreContract;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.URI;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Runs the TCK on a local directory, and imitates the behavior of network file systems. */
class FileWitnessStoreTest extends WitnessStoreContract {
    @TempDir Path root;

    @Override
    protected WitnessStoreProvider provider() {
        return new FileWitnessStoreProvider();
    }

    @Override
    protected URI newLocation() throws IOException {
        return URI.create("file://" + Files.createTempDirectory(root, "location"));
    }

    @Override
    protected URI failingLocation() {
        return root.resolve("unmounted").toUri();
    }

    private WitnessStore store(Links links) {
        return new FileWitnessStore(root, links);
    }

    private WitnessStore store() {
        return store(
                new Links() {
                    @Override
                    public void awaitNextTimestamp() {}
                });
    }

    private String append(String version, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            version = store().compareAndSet("a", version, "after " + version).orElseThrow();
        }
        return version;
    }

    private static void assertFails(String expected, Executable call) {
        String message = assertThrows(IOException.class, call).getMessage();
        assertTrue(message.contains(expected), message);
    }

    /** Remembers absent files until it tries to create them, like a negative dentry cache. */
    private static final class CachingLinks implements Links {
        final Set<Path> absent = new HashSet<>();
        int lookups;

        @Override
        public boolean exists(Path file) throws IOException {
            lookups++;
            if (!Links.super.exists(file)) absent.add(file);
            return !absent.contains(file);
        }

        @Override
        public void create(Path link, Path existing) throws IOException {
            absent.remove(link);
            Links.super.create(link, existing);
        }
    }

    @Test
    void missingDirectoryIsExplainedAndNotCreated() throws Exception {
        WitnessStore store = open(failingLocation());
        assertFails("check that the share is mounted", () -> store.read("a"));
        assertFails("check that the share is mounted", () -> store.compareAndSet("a", null, "v"));
        assertFalse(Files.exists(root.resolve("unmounted")));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 4, 5})
    void failedWriteAfterStaleReadLetsNextReadProgress(int seen) throws IOException {
        WitnessStore stale = store(new CachingLinks());
        String current = append(null, seen);
        String read = stale.read("a").map(Versioned::version).orElse(null);
        current = append(current, 9);
        assertEquals(read, stale.read("a").map(Versioned::version).orElse(null));

        for (int failures = 0; !current.equals(read); failures++) {
            assertTrue(failures < 9, "the reads make no progress");
            assertEquals(Optional.empty(), stale.compareAndSet("a", read, "stale " + failures));
            read = stale.read("a").orElseThrow().version();
        }
        assertTrue(stale.compareAndSet("a", read, "current").isPresent());
    }

    @Test
    void directoryChangesAgainOneTickAfterTheLink() throws IOException {
        Set<String> beforeTick = new HashSet<>();
        WitnessStore store =
                store(
                        new Links() {
                            @Override
                            public void awaitNextTimestamp() {
                                beforeTick.addAll(List.of(root.toFile().list()));
                            }
                        });
        store.compareAndSet("a", null, "value");
        assertTrue(beforeTick.contains("a.1") && beforeTick.size() == 2, beforeTick::toString);
        assertEquals(List.of("a.1"), List.of(root.toFile().list()));
    }

    @Test
    void readNeedsLogarithmicNumberOfLookups() throws IOException {
        String version = append(null, 100);
        var links = new CachingLinks();
        assertEquals(version, store(links).read("a").orElseThrow().version());
        assertEquals(14, links.lookups);
    }

    @Test
    void retransmittedLinkSucceeds() throws IOException {
        WitnessStore store =
                store(
                        new Links() {
                            @Override
                            public void create(Path link, Path existing) throws IOException {
                                Files.createLink(link, existing);
                                throw new FileAlreadyExistsException(link.toString());
                            }
                        });
        String version = store.compareAndSet("a", null, "first").orElseThrow();
        assertEquals(Optional.empty(), store.compareAndSet("a", null, "second"));
        assertEquals(Optional.of(new Versioned("first", version)), store.read("a"));
        assertEquals(List.of("a.1"), List.of(root.toFile().list()));
    }

    @Test
    void otherLinkErrorIsFailedConditionOnlyIfNameIsTaken() throws IOException {
        WitnessStore store =
                store(
                        new Links() {
                            @Override
                            public void create(Path link, Path existing) throws IOException {
                                throw new FileSystemException(
                                        null, null, "Operation not permitted");
                            }
                        });
        assertFails("supports hard links", () -> store.compareAndSet("a", null, "first"));
        append(null, 1);
        assertEquals(Optional.empty(), store.compareAndSet("a", null, "second"));
    }

    @Test
    void readsFormatVersion1() throws IOException {
        String version = "1-3f2b8c1e-7a54-4d09-9e61-0c5d2a7b4f88";
        Files.writeString(root.resolve("a.1"), "1 " + version + " some value\n");
        assertEquals(Optional.of(new Versioned("some value", version)), store().read("a"));
    }

    @Test
    void truncatedFileIsAnError() throws IOException {
        String version = append(null, 2);
        String content = Files.readString(root.resolve("a.2"));
        for (int length = 0; length < content.length(); length++) {
            Files.writeString(root.resolve("a.2"), content.substring(0, length));
            assertFails("is corrupt", () -> store().read("a"));
        }
        assertFails("is corrupt", () -> store().compareAndSet("a", version, "value"));
    }
}
