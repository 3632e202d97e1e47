package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.RaftLogContract.assertEntriesEqual;
import static io.quorate.spi.storage.tck.RaftLogContract.await;
import static io.quorate.spi.storage.tck.StateStoreContract.KEYS;
import static io.quorate.spi.storage.tck.StateStoreContract.KEYSPACES;
import static io.quorate.spi.storage.tck.StateStoreContract.META;
import static io.quorate.spi.storage.tck.StateStoreContract.bytes;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.DecoratedStorageProvider;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageDecorator;
import io.quorate.spi.storage.StorageDecoratorProvider;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.toolkit.NioFileIo;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

/**
 * Tests of the {@link StorageDecorator} contract. Every storage decorator extends this class. It
 * includes {@link RaftLogContract} and {@link StateStoreContract} for the decorated backend; pass
 * {@link #decorate} to {@link FaultContract} for crash tests.
 */
public abstract class StorageDecoratorContract {
    private static final String SECRET = "confidential";
    private static final long SMALL_MEMORY_BYTES = 1 << 20;

    /** Returns the provider under test. */
    protected abstract StorageDecoratorProvider provider();

    /** Returns a durable backend that implements both parts, such as {@code file}. */
    protected abstract StorageProvider backend();

    /** Returns valid settings of the decorator. */
    protected Map<String, String> settings() {
        return Map.of();
    }

    /**
     * Returns settings that are valid but cannot read what {@link #settings} wrote, such as another
     * key, if there are any.
     */
    protected Optional<Map<String, String>> mismatchedSettings() {
        return Optional.empty();
    }

    /** Returns whether the decorator claims to keep user data out of the backend's files. */
    protected boolean hidesUserData() {
        return false;
    }

    /** Decorates a backend for the TCK, where every keyspace but 0 has user data in its keys. */
    public static DecoratedStorageProvider decorate(
            StorageDecoratorProvider provider,
            Map<String, String> settings,
            StorageProvider backend) {
        StorageDecorator decorator =
                provider.create(new Settings("storage decorator " + provider.name(), settings));
        return new DecoratedStorageProvider(
                provider.name(), decorator, backend, keyspace -> keyspace.id() != KEYS.id());
    }

    private DecoratedStorageProvider decorated() {
        return decorate(provider(), settings(), backend());
    }

    /** The decorated log must behave like any other. */
    @Nested
    protected class DecoratedLog extends RaftLogContract {
        @Override
        protected StorageProvider provider() {
            return decorated();
        }
    }

    /** The decorated state store must behave like any other. */
    @Nested
    protected class DecoratedStateStore extends StateStoreContract {
        @Override
        protected StorageProvider provider() {
            return decorated();
        }
    }

    /**
     * The name must be usable in flags and format markers, and the SPI version must be this one.
     */
    @Test
    public void providerDescribesItself() {
        assertTrue(provider().name().matches("(?!none$)[a-z0-9-]+"), provider().name());
        assertFalse(provider().description().isBlank());
        assertEquals(StorageDecoratorProvider.SPI_MAJOR, provider().spiMajor());
        StorageProvider.Capabilities capabilities = decorated().capabilities();
        assertTrue(
                capabilities.maxKeyBytes() >= 32 << 10 && capabilities.maxValueBytes() >= 8 << 20);
        assertTrue(capabilities.durable());
    }

    /** A misspelled setting must not be ignored. */
    @Test
    public void rejectsUnknownSetting() {
        Map<String, String> settings = new HashMap<>(settings());
        settings.put("no-such-setting", "1");
        assertThrows(
                IllegalArgumentException.class, () -> decorate(provider(), settings, backend()));
    }

    /** Another instance of the decorator must read the data, and must not ask for a rewrite. */
    @Test
    public void dataSurvivesRestart(@TempDir Path directory) throws IOException {
        writeSecrets(directory);
        for (Part part : Part.values()) {
            assertFalse(
                    decorated()
                            .needsRewrite(new NioFileIo(), env(directory, part).directory(), part));
        }
        try (RaftLog log = decorated().openLog(env(directory, Part.LOG));
                StateStore state = decorated().openState(env(directory, Part.STATE));
                ReadView view = state.view()) {
            assertEntriesEqual(List.of(secretEntry()), log.read(1, 2, Long.MAX_VALUE));
            for (Keyspace keyspace : KEYSPACES) {
                assertArrayEquals(
                        bytes(SECRET), view.get(keyspace, secretKey(keyspace, "installed")));
                assertArrayEquals(
                        bytes(SECRET), view.get(keyspace, secretKey(keyspace, "committed")));
            }
            state.verify();
        }
    }

    /** Covers entries, values and keys, whether they were committed or installed. */
    @Test
    public void filesContainNoUserData(@TempDir Path directory) throws IOException {
        assumeTrue(hidesUserData(), "the decorator does not hide data");
        writeSecrets(directory);
        DirectoryImages.capture(directory)
                .forEach((file, content) ->
                        assertFalse(
                                new String(content, StandardCharsets.ISO_8859_1).contains(SECRET),
                                file + " contains user data"));
    }

    /** A wrong key must be detected from the metadata, and must not look like corruption. */
    @Test
    public void mismatchedSettingsChangeNothing(@TempDir Path directory) throws IOException {
        assumeTrue(mismatchedSettings().isPresent(), "all settings can read the data");
        writeSecrets(directory);
        TreeMap<String, byte[]> before = DirectoryImages.capture(directory);
        StorageProvider other = decorate(provider(), mismatchedSettings().orElseThrow(), backend());
        assertThrows(
                StorageException.IncompatibleFormatException.class,
                () -> other.openLog(env(directory, Part.LOG)).close());
        assertThrows(
                StorageException.IncompatibleFormatException.class,
                () -> other.openState(env(directory, Part.STATE)).close());
        TreeMap<String, byte[]> after = DirectoryImages.capture(directory);
        assertEquals(before.keySet(), after.keySet());
        before.forEach((file, content) -> assertArrayEquals(content, after.get(file), file));
    }

    /** Another instance must decode backup objects. Hidden data must stay hidden in them. */
    @Test
    public void backupObjectsAreSelfContained() {
        BackupDecorator writer = backupDecorator(settings());
        for (String text : List.of("", SECRET, SECRET.repeat(100_000))) {
            byte[] content = bytes(text);
            byte[] encoded = writer.encode("a/b", content);
            assertArrayEquals(bytes(text), content);
            assertTrue(encoded.length <= content.length + BackupDecorator.MAX_OVERHEAD_BYTES);
            assertArrayEquals(content, backupDecorator(settings()).decode("a/b", encoded));
            assertFalse(
                    hidesUserData()
                            && new String(encoded, StandardCharsets.ISO_8859_1).contains(SECRET),
                    "a backup object contains user data");
        }
    }

    /** A wrong key must not make an intact backup look corrupt. */
    @Test
    public void mismatchedSettingsDoNotMakeBackupsLookCorrupt() {
        assumeTrue(mismatchedSettings().isPresent(), "all settings can read the data");
        byte[] encoded = backupDecorator(settings()).encode("a/b", bytes(SECRET));
        BackupDecorator other = backupDecorator(mismatchedSettings().orElseThrow());
        assertThrows(
                StorageException.IncompatibleFormatException.class,
                () -> other.decode("a/b", encoded));
    }

    private BackupDecorator backupDecorator(Map<String, String> settings) {
        Optional<BackupDecorator> decorator =
                decorate(provider(), settings, backend()).decorator().backupDecorator();
        assumeTrue(decorator.isPresent(), "the decorator does not support backups");
        return decorator.orElseThrow();
    }

    /** The limit applies to the caller's bytes, also if a decorator's overhead dominates. */
    @Test
    public void readLimitIgnoresOverhead(@TempDir Path directory) throws IOException {
        List<LogEntry> entries = new ArrayList<>();
        for (int i = 1; i <= 500; i++) entries.add(RaftLogContract.entry(i, 1, 2));
        try (RaftLog log = decorated().openLog(env(directory, Part.LOG))) {
            await(log.append(entries, null));
            for (int maxBytes = 0; maxBytes <= 1010; maxBytes += 7) {
                int count = Math.clamp(maxBytes / 2, 1, entries.size());
                assertEntriesEqual(entries.subList(0, count), log.read(1, 501, maxBytes));
            }
        }
    }

    /** Uses more keys than fit in the decorator's memory budget. */
    @Test
    public void keysWithUserDataStayOrdered(@TempDir Path directory) throws IOException {
        TestStorageEnv env = env(directory, Part.STATE).withMemoryBudget(SMALL_MEMORY_BYTES);
        try (StateStore state = decorated().openState(env)) {
            Seeds.forEachSeed(1, seed -> installAndChange(state, new Random(seed)));
        }
    }

    private static void installAndChange(StateStore state, Random random) {
        NavigableMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
        for (int round = 0; round < 2; round++) {
            for (int i = 0; i < 2000; i++) model.put(randomKey(random), randomKey(random));
            try (SnapshotInstaller installer = state.beginInstall(nextPosition(state))) {
                model.forEach((key, value) -> installer.put(META, key, value));
                installer.commit();
            }
            change(state, model, new WriteBatch(), random);
        }
        try (ReadView earlier = state.view()) {
            var earlierModel = new TreeMap<>(model);
            WriteBatch batch = new WriteBatch();
            batch.clear(META);
            model.clear();
            change(state, model, batch, random);
            assertMatches(earlierModel, earlier, random);
        }
    }

    private static void change(
            StateStore state, NavigableMap<byte[], byte[]> model, WriteBatch batch, Random random) {
        for (int i = 0; i < 2000; i++) {
            byte[] key = randomKey(random);
            byte[] value = randomKey(random);
            batch.put(META, key, value);
            model.put(key, value);
            byte[] existing = i % 4 == 0 ? model.ceilingKey(randomKey(random)) : null;
            if (existing == null) continue;
            batch.delete(META, existing);
            model.remove(existing);
        }
        await(state.commit(batch, nextPosition(state), Durability.SYNC));
        try (ReadView view = state.view()) {
            assertMatches(model, view, random);
        }
    }

    private static void assertMatches(
            NavigableMap<byte[], byte[]> model, ReadView view, Random random) {
        assertRecords(model, view.cursor(META, null, null, false));
        byte[] bound = randomKey(random);
        assertRecords(model.tailMap(bound, true), view.cursor(META, bound, null, false));
        assertRecords(
                model.headMap(bound, false).descendingMap(), view.cursor(META, null, bound, true));
    }

    private static void assertRecords(Map<byte[], byte[]> expected, Cursor cursor) {
        try (cursor) {
            expected.forEach((key, value) -> {
                assertTrue(cursor.next(), "a record is missing");
                assertArrayEquals(key, cursor.key());
                assertArrayEquals(value, cursor.value());
            });
            assertFalse(cursor.next(), "there are too many records");
        }
    }

    private static byte[] randomKey(Random random) {
        byte[] key = new byte[1 + random.nextInt(100)];
        random.nextBytes(key);
        return key;
    }

    private static LogPosition nextPosition(StateStore state) {
        return new LogPosition(state.applied().index() + 1, 1);
    }

    private void writeSecrets(Path directory) throws IOException {
        try (RaftLog log = decorated().openLog(env(directory, Part.LOG));
                StateStore state = decorated().openState(env(directory, Part.STATE))) {
            await(log.append(List.of(secretEntry()), null));
            WriteBatch batch = new WriteBatch();
            try (SnapshotInstaller installer = state.beginInstall(nextPosition(state))) {
                for (Keyspace keyspace : KEYSPACES) {
                    installer.put(keyspace, secretKey(keyspace, "installed"), bytes(SECRET));
                    batch.put(keyspace, secretKey(keyspace, "committed"), bytes(SECRET));
                    batch.delete(keyspace, secretKey(keyspace, "deleted"));
                }
                installer.commit();
            }
            await(state.commit(batch, nextPosition(state), Durability.SYNC));
        }
    }

    private static LogEntry secretEntry() {
        return new LogEntry(1, 1, 0, bytes(SECRET));
    }

    private static byte[] secretKey(Keyspace keyspace, String name) {
        return bytes(keyspace.equals(KEYS) ? name : name + SECRET);
    }

    private static TestStorageEnv env(Path parent, Part part) throws IOException {
        return TestStorageEnv.forDirectory(Files.createDirectories(parent.resolve(part.name())));
    }
}
