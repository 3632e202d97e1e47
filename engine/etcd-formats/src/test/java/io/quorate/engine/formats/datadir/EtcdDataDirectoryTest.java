package io.quorate.engine.formats.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.v2store.V2Node;
import io.quorate.engine.v2store.V2Path;
import io.quorate.engine.v2store.V2Result;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * Tests data directories that etcd wrote, and synthetic ones that a crash or a bad disk could
 * leave.
 */
class EtcdDataDirectoryTest {
    @TempDir Path dataDir;

    private EtcdDataDirectory readDataDirectory() throws IOException {
        return EtcdDataDirectory.read(
                dataDir,
                Files.exists(dataDir.resolve("member/snap/db"))
                        ? OptionalLong.of(0)
                        : OptionalLong.empty());
    }

    /** Returns all client keys as {@code path=value}. */
    private static String formatKeys(EtcdDataDirectory directory) {
        TreeMap<String, String> keys = new TreeMap<>();
        collectKeys("/1", directory, keys);
        return keys.toString();
    }

    private static void collectKeys(
            String path, EtcdDataDirectory dataDirectory, TreeMap<String, String> keys) {
        switch (((V2Result.Found) dataDirectory.v2Store().get(path)).node()) {
            case V2Node.File file -> keys.put(path.substring(2), file.value());
            case V2Node.Directory directory ->
                    directory
                            .children()
                            .forEach((name, node) ->
                                    collectKeys(V2Path.child(path, name), dataDirectory, keys));
        }
    }

    /**
     * The fixtures come from {@code src/test/sh/make-datadir.sh}. They cover TTLs, in-order keys,
     * compare-and-swap by index, users and a membership change.
     */
    @ParameterizedTest
    @ValueSource(strings = {"2.3.8", "3.4.23"})
    void readsDirectoriesWrittenByEtcd(String version) throws IOException {
        unzipFixture("/etcd-" + version + ".zip");
        String expected;
        try (InputStream listingStream =
                getClass().getResourceAsStream("/etcd-" + version + ".txt")) {
            expected = new String(listingStream.readAllBytes(), StandardCharsets.UTF_8);
        }
        assertEquals(expected, formatListing(readDataDirectory()));
    }

    private void unzipFixture(String resource) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(getClass().getResourceAsStream(resource))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (entry.isDirectory()) continue;
                Path file = dataDir.resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.write(file, zip.readAllBytes());
            }
        }
    }

    private static String formatListing(EtcdDataDirectory directory) {
        StringBuilder lines = new StringBuilder("index " + directory.v2Store().index() + "\n");
        appendListing("/1", ((V2Result.Found) directory.v2Store().get("/1")).node(), lines);
        appendListing("/2", ((V2Result.Found) directory.v2Store().get("/2")).node(), lines);
        return lines.toString();
    }

    private static void appendListing(String path, V2Node node, StringBuilder lines) {
        String value = node instanceof V2Node.File file ? " = " + file.value() : "/";
        lines.append(path).append(value.replaceAll("\\$2a\\$[^\"]*", "HASH"));
        lines.append(" (created ").append(node.createdIndex()).append(", modified ");
        lines.append(node.modifiedIndex())
                .append(node.expires() == 0 ? "" : ", ends")
                .append(")\n");
        if (node instanceof V2Node.Directory directory) {
            directory
                    .children()
                    .forEach(
                            (name, child) -> appendListing(V2Path.child(path, name), child, lines));
        }
    }

    @Test
    void readsWalAcrossFilesAfterPurge() throws IOException {
        EtcdDirectoryBuilder builder =
                new EtcdDirectoryBuilder(dataDir).appendV2Put(1, 1, "/a", "1").cut();
        builder.appendV2Put(2, 1, "/b", "2").writeSnapshot(2, 1, "/b", "two").cut();
        builder.appendV2Put(3, 1, "/c", "3").appendCommitIndex(3).writeWalFile(4096);
        assertEquals("{/b=two, /c=3}", formatKeys(readDataDirectory()));
        Files.delete(dataDir.resolve("member/wal/0000000000000000-0000000000000000.wal"));
        assertEquals("{/b=two, /c=3}", formatKeys(readDataDirectory()));
        Files.delete(dataDir.resolve("member/snap/0000000000000001-0000000000000002.snap"));
        var exception =
                assertThrows(StorageException.CorruptionException.class, this::readDataDirectory);
        assertTrue(exception.getMessage().contains("has no snapshot that matches the WAL"));
    }

    @Test
    void laterTermOverwritesUncommittedEntries() throws IOException {
        new EtcdDirectoryBuilder(dataDir)
                .appendV2Put(1, 1, "/a", "1")
                .appendCommitIndex(1)
                .appendV2Put(2, 1, "/lost", "2")
                .appendV2Put(3, 1, "/lost", "3")
                .appendV2Put(2, 2, "/b", "2")
                .writeWalFile(0);
        EtcdDataDirectory directory = readDataDirectory();
        assertEquals("{/a=1, /b=2}", formatKeys(directory));
        assertEquals(1, directory.warnings().size(), directory.warnings()::toString);
    }

    @Test
    void ignoresTornLastRecord() throws IOException {
        EtcdDirectoryBuilder builder =
                new EtcdDirectoryBuilder(dataDir).appendV2Put(1, 1, "/a", "1");
        long intactBytes = Files.size(builder.writeWalFile(0));
        Path file = builder.appendV2Put(2, 1, "/b", "x".repeat(2000)).writeWalFile(0);
        byte[] bytes = Files.readAllBytes(file);
        for (int length = (int) intactBytes; length < bytes.length; length += 7) {
            Files.write(file, Arrays.copyOf(bytes, length));
            assertEquals(
                    "{/a=1}", formatKeys(readDataDirectory()), "truncated to " + length + " bytes");
        }
        // A sector in the middle of the record never reached the disk.
        Arrays.fill(bytes, 1024, 1536, (byte) 0);
        Files.write(file, bytes);
        assertEquals("{/a=1}", formatKeys(readDataDirectory()));
    }

    @Test
    void rejectsWalWithFlippedBit() throws IOException {
        Path file =
                new EtcdDirectoryBuilder(dataDir)
                        .appendV2Put(1, 1, "/a", "1")
                        .appendV2Put(2, 1, "/b", "2")
                        .writeWalFile(100);
        byte[] bytes = Files.readAllBytes(file);
        int offset = new String(bytes, StandardCharsets.ISO_8859_1).indexOf("/1/a");
        bytes[offset] ^= 4;
        Files.write(file, bytes);
        var exception =
                assertThrows(StorageException.CorruptionException.class, this::readDataDirectory);
        assertTrue(exception.getMessage().contains(file + " has a record"), exception.getMessage());
    }

    @Test
    void fallsBackToOlderSnapshotIfNewestIsCorrupt() throws IOException {
        EtcdDirectoryBuilder builder =
                new EtcdDirectoryBuilder(dataDir)
                        .appendV2Put(1, 1, "/a", "1")
                        .writeSnapshot(1, 1, "/a", "one");
        builder.appendV2Put(2, 1, "/b", "2")
                .writeSnapshot(2, 1, "/b", "two")
                .appendCommitIndex(2)
                .writeWalFile(0);
        assertEquals("{/b=two}", formatKeys(readDataDirectory()));
        Path newestSnapshot = dataDir.resolve("member/snap/0000000000000001-0000000000000002.snap");
        byte[] bytes = Files.readAllBytes(newestSnapshot);
        bytes[bytes.length / 2] ^= 1;
        Files.write(newestSnapshot, bytes);
        EtcdDataDirectory directory = readDataDirectory();
        assertEquals("{/a=one, /b=2}", formatKeys(directory));
        assertEquals(
                newestSnapshot + " does not match its checksum", directory.warnings().getFirst());
    }

    @Test
    void rejectsV3DirectoryWithoutBackend() throws IOException {
        unzipFixture("/etcd-3.4.23.zip");
        Files.delete(dataDir.resolve("member/snap/db"));
        var exception =
                assertThrows(StorageException.CorruptionException.class, this::readDataDirectory);
        assertTrue(
                exception.getMessage().contains("member/snap/db is missing"),
                exception::getMessage);
    }

    @Test
    void rejectsDirectoryWithoutWal() {
        var exception =
                assertThrows(
                        StorageException.IncompatibleFormatException.class,
                        this::readDataDirectory);
        assertTrue(exception.getMessage().contains("has no etcd write-ahead log"));
    }
}
