package io.quorate.etcdctl.command.utility;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.protobuf.ByteString;

import io.quorate.api.common.Platform;
import io.quorate.api.common.Sha256;

import org.jspecify.annotations.Nullable;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A local file that records what a mirror has written, so that its next run can tell its own keys
 * from the others in the destination. Not thread-safe.
 *
 * <p>A record has three big-endian longs: the hash of a destination key, the hash of its value or 0
 * for a deletion, and the revision of the source. A put is recorded before it is sent, and a
 * deletion after it has succeeded, so a killed mirror still knows each key that it may have left.
 *
 * <p>The file is not synced, and a failure only disables it. A lost put leaves a key in the
 * destination.
 */
final class MirrorJournal implements AutoCloseable {
    /** Hashes of the values that a key can have, of which the last may not have been written. */
    record Values(long previous, long last) {
        boolean contains(long hash) {
            return hash == previous || hash == last;
        }
    }

    private static final int RECORD_BYTES = 3 * Long.BYTES;
    private static final long DELETED = 0;

    /** The file is rewritten when it exceeds twice its last rewritten size plus this. */
    private static final long SLACK_BYTES = 1 << 20;

    private final MessageDigest sha256 = Sha256.newDigest();
    private final Consumer<IOException> onFailure;
    private @Nullable FileChannel file;
    private long rewriteAtBytes;

    /** The highest revision of the source in the records. */
    private long revision;

    /**
     * Creates a journal that records nothing until it is opened.
     *
     * @param onFailure called once if the file cannot be used
     */
    MirrorJournal(Consumer<IOException> onFailure) {
        this.onFailure = onFailure;
    }

    /** Returns a hash that is not 0. */
    long hash(ByteString bytes) {
        sha256.update(bytes.asReadOnlyByteBuffer());
        return ByteBuffer.wrap(sha256.digest()).getLong() | 1;
    }

    /**
     * Opens or creates the file, and returns what earlier runs have written, by the hash of the
     * key.
     *
     * @param sourceRevision if it is below a recorded one, the source has lost its data, which must
     *     not be taken for deletions. The records are then discarded
     */
    Map<Long, Values> open(Path directory, String name, long sourceRevision) {
        Path path = directory.resolve(name);
        try {
            Files.createDirectories(directory, Platform.ownerOnlyDirectory());
            FileChannel opened = FileChannel.open(path, CREATE, READ, WRITE);
            file = opened;
            if (opened.tryLock() == null) throw new IOException(path + " is in use");
            Map<Long, Values> keys = read(opened);
            if (revision > sourceRevision) keys.clear();
            revision = sourceRevision;
            rewrite(opened, keys);
            return keys;
        } catch (IOException e) {
            disable(e);
            return new HashMap<>();
        }
    }

    void recordPut(ByteString key, ByteString value, long sourceRevision) {
        revision = Math.max(revision, sourceRevision);
        append(hash(key), hash(value));
    }

    void recordDeletion(long keyHash) {
        append(keyHash, DELETED);
    }

    private void append(long keyHash, long valueHash) {
        FileChannel current = file;
        if (current == null) return;
        var record = ByteBuffer.allocate(RECORD_BYTES);
        record.putLong(keyHash).putLong(valueHash).putLong(revision).flip();
        try {
            while (record.hasRemaining()) current.write(record);
            if (current.position() > rewriteAtBytes) rewrite(current, read(current));
        } catch (IOException e) {
            disable(e);
        }
    }

    /** Reads all complete records. */
    private Map<Long, Values> read(FileChannel channel) throws IOException {
        Map<Long, Values> keys = new HashMap<>();
        channel.position(0);
        var in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(channel)));
        for (long left = channel.size() / RECORD_BYTES; left > 0; left--) {
            long key = in.readLong();
            long value = in.readLong();
            revision = Math.max(revision, in.readLong());
            Values known = keys.get(key);
            if (value == DELETED) keys.remove(key);
            else if (known == null) keys.put(key, new Values(value, value));
            else if (value != known.last) keys.put(key, new Values(known.last, value));
        }
        return keys;
    }

    /** Overwrites the file in place, which keeps its lock. */
    private void rewrite(FileChannel channel, Map<Long, Values> keys) throws IOException {
        channel.position(0);
        var out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(channel)));
        for (Map.Entry<Long, Values> key : keys.entrySet()) {
            Values values = key.getValue();
            if (values.previous != values.last) write(out, key.getKey(), values.previous);
            write(out, key.getKey(), values.last);
        }
        out.flush();
        channel.truncate(channel.position());
        rewriteAtBytes = 2 * channel.position() + SLACK_BYTES;
    }

    private void write(DataOutputStream out, long keyHash, long valueHash) throws IOException {
        out.writeLong(keyHash);
        out.writeLong(valueHash);
        out.writeLong(revision);
    }

    private void disable(IOException cause) {
        close();
        onFailure.accept(cause);
    }

    @Override
    public void close() {
        FileChannel current = file;
        file = null;
        try {
            if (current != null) current.close();
        } catch (IOException e) {
            // Each record was written when it was appended.
        }
    }
}
