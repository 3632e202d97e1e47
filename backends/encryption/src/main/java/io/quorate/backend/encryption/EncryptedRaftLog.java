package io.quorate.backend.encryption;

import static io.quorate.backend.encryption.RecordCipher.OVERHEAD_BYTES;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.RaftLogDecorator;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Encrypts the payload of each entry, and binds it to the entry's index, term and type. */
final class EncryptedRaftLog extends RaftLogDecorator {
    /** The first guess of the average payload size when a read is limited. */
    private static final int ASSUMED_ENTRY_BYTES = 256;

    private final RecordCipher cipher;

    EncryptedRaftLog(RaftLog log, RecordCipher cipher) {
        super(log);
        this.cipher = cipher;
    }

    @Override
    public CompletableFuture<Void> append(List<LogEntry> entries, @Nullable HardState hardState) {
        List<LogEntry> encrypted = new ArrayList<>(entries.size());
        for (LogEntry entry : entries) {
            encrypted.add(withData(entry, cipher.encrypt(entry.data(), location(entry))));
        }
        return delegate().append(encrypted, hardState);
    }

    /**
     * The limit applies to the plaintext, so the backend's limit needs room for the overhead of an
     * unknown number of entries. If the guess was too low, the whole read is repeated: joining two
     * reads could mix entries from before and after a concurrent truncation.
     */
    @Override
    public List<LogEntry> read(long from, long toExclusive, long maxBytes) {
        long limit = Math.clamp(maxBytes, 0, Long.MAX_VALUE / 2);
        long rangeSize = Math.clamp(toExclusive - from, 0, Integer.MAX_VALUE);
        for (long guess = limit / ASSUMED_ENTRY_BYTES + 2; ; guess *= 4) {
            long overhead = Math.min(guess, rangeSize) * OVERHEAD_BYTES;
            List<LogEntry> stored = delegate().read(from, toExclusive, limit + overhead);
            int count = countWithin(stored, limit);
            if (count < stored.size() || count < guess || count == rangeSize) {
                return decrypt(stored.subList(0, count));
            }
        }
    }

    /** Returns the number of entries whose plaintext fits the limit. The first always counts. */
    private static int countWithin(List<LogEntry> stored, long maxBytes) {
        int count = 0;
        long bytes = 0;
        for (LogEntry entry : stored) {
            bytes += entry.data().length - OVERHEAD_BYTES;
            if (count > 0 && bytes > maxBytes) break;
            count++;
        }
        return count;
    }

    private List<LogEntry> decrypt(List<LogEntry> stored) {
        List<LogEntry> entries = new ArrayList<>(stored.size());
        for (LogEntry entry : stored) {
            byte[] data =
                    cipher.decrypt(
                            entry.data(), location(entry), () -> "log entry " + entry.index());
            entries.add(withData(entry, data));
        }
        return entries;
    }

    private static byte[] location(LogEntry entry) {
        return ByteBuffer.allocate(2 * Long.BYTES + 1)
                .putLong(entry.index())
                .putLong(entry.term())
                .put((byte) entry.type())
                .array();
    }

    private static LogEntry withData(LogEntry entry, byte[] data) {
        return new LogEntry(entry.index(), entry.term(), entry.type(), data);
    }
}
