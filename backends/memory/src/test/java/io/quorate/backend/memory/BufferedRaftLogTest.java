package io.quorate.backend.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.RaftLogContract;
import io.quorate.spi.storage.tck.TestStorageEnv;
import io.quorate.spi.toolkit.BufferedRaftLog;
import io.quorate.spi.toolkit.LogCodec;
import io.quorate.spi.toolkit.LogHeader;
import io.quorate.spi.toolkit.LogStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;

/** Runs the toolkit's log on the smallest possible store. */
class BufferedRaftLogTest extends RaftLogContract {
    private static final class MapStore implements LogStore {
        final NavigableMap<Long, byte[]> entries = new ConcurrentSkipListMap<>();
        byte[] header = LogCodec.encode(LogHeader.EMPTY);

        @Override
        public LogHeader header() {
            return LogCodec.decodeHeader(header);
        }

        @Override
        public void write(Change change) {
            entries.subMap(change.deleteFrom(), change.deleteTo()).clear();
            for (LogEntry entry : change.entries()) {
                assertNull(entries.put(entry.index(), LogCodec.encode(entry)));
            }
            header = LogCodec.encode(change.header());
            long expected = change.header().lastIndex() - change.header().base().index();
            assertEquals(expected, entries.size(), "the entries differ from the header");
        }

        @Override
        public void read(long from, long toExclusive, Predicate<LogEntry> consumer) {
            for (byte[] record : entries.subMap(from, toExclusive).values()) {
                if (!consumer.test(LogCodec.decodeEntry(record))) return;
            }
        }

        @Override
        public long sizeOnDisk() {
            return entries.values().stream().mapToLong(record -> record.length).sum();
        }

        @Override
        public void close() {}
    }

    /** A store outlives its log, as files would. */
    private final Map<Path, MapStore> stores = new ConcurrentHashMap<>();

    @Override
    protected StorageProvider provider() {
        var memory = new MemoryStorageProvider();
        return (StorageProvider)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {StorageProvider.class},
                        (_, method, arguments) ->
                                switch (method.getName()) {
                                    case "openLog" -> open((StorageEnv) arguments[0]);
                                    case "capabilities" ->
                                            new StorageProvider.Capabilities(
                                                    32 << 10, 8 << 20, 64L << 20, true, true);
                                    default -> method.invoke(memory, arguments);
                                });
    }

    private RaftLog open(StorageEnv env) {
        env.settings().rejectUnknown();
        return BufferedRaftLog.open(
                env, _ -> stores.computeIfAbsent(env.directory(), _ -> new MapStore()));
    }

    @Test
    void storeThatHasLostASyncedWriteIsRefusedEveryTime(@TempDir Path path) {
        var store = new MapStore();
        byte[] earlier;
        try (RaftLog log = BufferedRaftLog.open(TestStorageEnv.forDirectory(path), _ -> store)) {
            log.append(List.of(), new HardState(1, 1, 0)).join();
            earlier = store.header;
            log.append(List.of(), new HardState(2, 2, 0)).join();
        }
        BufferedRaftLog.open(TestStorageEnv.forDirectory(path), _ -> store).close();
        store.header = earlier;
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThrows(
                    StorageException.CorruptionException.class,
                    () -> BufferedRaftLog.open(TestStorageEnv.forDirectory(path), _ -> store));
        }
    }

    @Test
    void storeThatHasLostItsWatermarkIsRefused(@TempDir Path path) throws IOException {
        var env = TestStorageEnv.forDirectory(path);
        LogStore.Opener opener =
                _ -> {
                    new FormatMarker("map", StorageProvider.Part.LOG, 1)
                            .verifyOrCreate(env.io(), path);
                    return new MapStore();
                };
        BufferedRaftLog.open(env, opener).close();
        Files.write(path.resolve("WATERMARK"), new byte[1]);
        assertThrows(
                StorageException.CorruptionException.class,
                () -> BufferedRaftLog.open(env, opener));
        Files.delete(path.resolve("WATERMARK"));
        assertThrows(
                StorageException.CorruptionException.class,
                () -> BufferedRaftLog.open(env, opener));
    }
}
