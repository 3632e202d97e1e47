package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.toolkit.BufferedRaftLog;
import io.quorate.spi.toolkit.LogCodec;
import io.quorate.spi.toolkit.LogHeader;
import io.quorate.spi.toolkit.LogStore;
import io.quorate.spi.toolkit.NioFileIo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;

class FormatChangesTest {
    @TempDir Path directory;

    private final NavigableMap<Long, byte[]> records = new ConcurrentSkipListMap<>();

    /**
     * Returns a log whose format 2 adds a byte before each record. It reads all earlier formats.
     */
    private StorageProvider release(int format, boolean raisesMarker) {
        return (StorageProvider)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {StorageProvider.class},
                        (_, _, arguments) -> {
                            var env = (StorageEnv) arguments[0];
                            var marker = new FormatMarker("test", Part.LOG, format);
                            return BufferedRaftLog.open(
                                    env,
                                    _ -> {
                                        marker.verifyOrCreate(env.io(), directory);
                                        if (raisesMarker) marker.raise(env.io(), directory);
                                        return new Store(format);
                                    });
                        });
    }

    private final class Store implements LogStore {
        final int format;

        Store(int format) {
            this.format = format;
        }

        private byte[] wrap(byte[] record) {
            return ByteBuffer.allocate(record.length + format - 1).put(format - 1, record).array();
        }

        private byte[] unwrap(byte[] record) {
            return Arrays.copyOfRange(record, format == 2 && record[0] == 0 ? 1 : 0, record.length);
        }

        @Override
        public LogHeader header() {
            return records.isEmpty()
                    ? LogHeader.EMPTY
                    : LogCodec.decodeHeader(unwrap(records.get(0L)));
        }

        @Override
        public void write(Change change) {
            records.subMap(change.deleteFrom(), change.deleteTo()).clear();
            change.entries()
                    .forEach(entry -> records.put(entry.index(), wrap(LogCodec.encode(entry))));
            records.put(0L, wrap(LogCodec.encode(change.header())));
        }

        @Override
        public void read(long from, long toExclusive, Predicate<LogEntry> consumer) {
            for (byte[] record : records.subMap(from, toExclusive).values()) {
                if (!consumer.test(LogCodec.decodeEntry(unwrap(record)))) return;
            }
        }

        @Override
        public long sizeOnDisk() {
            return 0;
        }

        @Override
        public void close() {}
    }

    @Test
    void upgradeThatRaisesTheMarkerPasses() throws IOException {
        FormatChanges.assertUpgrades(release(1, false), release(2, true), Part.LOG, directory);
        assertEquals(2, FormatMarker.find(new NioFileIo(), directory).orElseThrow().format());
    }

    @Test
    void upgradeThatLeavesTheMarkerFails() {
        var failure =
                assertThrows(
                        AssertionError.class,
                        () ->
                                FormatChanges.assertUpgrades(
                                        release(1, false), release(2, false), Part.LOG, directory));
        assertTrue(failure.getMessage().contains("FormatMarker.raise"), failure::getMessage);
    }
}
