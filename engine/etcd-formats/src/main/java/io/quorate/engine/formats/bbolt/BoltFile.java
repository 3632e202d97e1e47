package io.quorate.engine.formats.bbolt;

import static io.quorate.engine.formats.bbolt.BoltFormat.BUCKET_HEADER_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.MAX_PAGE_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.META_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.MIN_PAGE_BYTES;
import static io.quorate.engine.formats.bbolt.BoltFormat.PAGE_HEADER_BYTES;

import io.quorate.api.common.Sha256;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * A read-only bbolt file: etcd's {@code member/snap/db}, or a snapshot, which is the same file with
 * its SHA-256 digest appended. Pages are read on demand. Thread-safe.
 *
 * <p>A file in another format causes a {@link StorageException.IncompatibleFormatException}, and a
 * corrupt bbolt file a {@link StorageException.CorruptionException}. Both name the file, the
 * location and the next step. I/O errors are thrown as {@link UncheckedIOException}.
 */
public final class BoltFile implements AutoCloseable {
    /** Length of the digest at the end of a snapshot. */
    public static final int DIGEST_BYTES = 32;

    /**
     * A file has a digest if its size modulo this value, the minimum page size, equals the digest
     * length.
     */
    private static final int DIGEST_MODULUS = 512;

    private static final int DIGEST_BUFFER_BYTES = 1 << 20;

    private final Path path;
    private final FileChannel channel;
    private final Decryptor decryptor;
    private final long size;
    private final boolean hasDigest;
    private final MetaPage meta;

    /** Decrypts what is read from a file whose encryption preserves lengths. Thread-safe. */
    public interface Decryptor {
        /** Decrypts the first {@code length} bytes in place; they were read at {@code position}. */
        void decrypt(byte[] bytes, int length, long position);
    }

    private BoltFile(Path path, FileChannel channel, Decryptor decryptor) throws IOException {
        this.path = path;
        this.decryptor = decryptor;
        this.channel = channel;
        this.size = channel.size();
        this.hasDigest = size % DIGEST_MODULUS == DIGEST_BYTES;
        this.meta = readNewestMetaPage();
        if (meta.pageCount > contentBytes() / meta.pageBytes) {
            throw corruptFile(
                    "is truncated: it has %d bytes, but its %d pages of %d bytes need %d"
                            .formatted(
                                    contentBytes(),
                                    meta.pageCount,
                                    meta.pageBytes,
                                    meta.pageCount * meta.pageBytes));
        }
    }

    /**
     * Opens a file and validates its meta pages.
     *
     * @throws IOException if the file cannot be read
     * @throws StorageException.IncompatibleFormatException if it is not a bbolt file
     * @throws StorageException.CorruptionException if it is truncated or has no valid meta page
     */
    public static BoltFile open(Path path) throws IOException {
        return open(path, (bytes, length, position) -> {});
    }

    /** Like {@link #open(Path)}, for an encrypted file. */
    public static BoltFile open(Path path, Decryptor decryptor) throws IOException {
        FileChannel channel = FileChannel.open(path, StandardOpenOption.READ);
        try {
            return new BoltFile(path, channel, decryptor);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    public Path path() {
        return path;
    }

    /** Returns the total size of the allocated pages in bytes. */
    public long sizeInBytes() {
        return meta.pageCount * meta.pageBytes;
    }

    /** Returns the digest stored at the end of the file, or empty for a plain database file. */
    public Optional<byte[]> storedDigest() {
        if (!hasDigest) return Optional.empty();
        return Optional.of(read(size - DIGEST_BYTES, DIGEST_BYTES));
    }

    /**
     * Computes the SHA-256 digest of the file, excluding any stored digest. Reads the whole file.
     */
    public byte[] computeDigest() {
        MessageDigest sha = Sha256.newDigest();
        ByteBuffer chunk = ByteBuffer.allocate(DIGEST_BUFFER_BYTES);
        for (long offset = 0; offset < contentBytes(); offset += chunk.capacity()) {
            chunk.clear().limit((int) Math.min(chunk.capacity(), contentBytes() - offset));
            readFully(chunk, offset);
            sha.update(chunk.flip());
        }
        return sha.digest();
    }

    /** Returns the bucket names in ascending order. */
    public List<byte[]> bucketNames() {
        List<byte[]> names = new ArrayList<>();
        BoltCursor cursor = new BoltCursor(this, page(meta.rootPageId), true, null, null);
        while (cursor.next()) names.add(cursor.key());
        return names;
    }

    /**
     * Returns an ascending cursor over the keys of a bucket in [from, toExclusive). A null bound
     * means unbounded. A missing bucket is treated as empty.
     */
    public BoltCursor cursor(byte[] bucket, byte @Nullable [] from, byte @Nullable [] toExclusive) {
        BoltCursor bucketCursor = new BoltCursor(this, page(meta.rootPageId), true, bucket, null);
        if (!bucketCursor.next() || !Arrays.equals(bucketCursor.key(), bucket)) {
            return BoltCursor.empty(this);
        }
        return new BoltCursor(this, bucketRoot(bucketCursor.value()), false, from, toExclusive);
    }

    /**
     * Checks that every page is either reachable exactly once or free, and that all keys are in
     * order. Reads all reachable pages.
     *
     * @return the total size of all keys and values, in bytes
     * @throws StorageException.CorruptionException at the first violation
     */
    public long check() {
        BoltChecker checker = new BoltChecker(this);
        checker.checkFile();
        return checker.recordBytes();
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot close " + path, e);
        }
    }

    // ---- page access for BoltCursor and BoltChecker ----

    long rootPageId() {
        return meta.rootPageId;
    }

    long freelistPageId() {
        return meta.freelistPageId;
    }

    long pageCount() {
        return meta.pageCount;
    }

    /** Returns the root page of a bucket. An inline bucket stores that page in its value. */
    PageView bucketRoot(byte[] bucketValue) {
        if (bucketValue.length < BUCKET_HEADER_BYTES) {
            throw corruptFile("has a bucket without a root");
        }
        long root = BoltFormat.u64(bucketValue, 0);
        return root == 0
                ? new PageView(
                        bucketValue, BUCKET_HEADER_BYTES, path + ": the page of an inline bucket")
                : page(root);
    }

    /** Reads a branch or leaf page. */
    PageView page(long id) {
        return new PageView(readPage(id), 0, path + ": page " + id);
    }

    /** Reads a page together with its overflow pages. */
    byte[] readPage(long id) {
        if (id < 2 || id >= meta.pageCount) {
            throw corruptFile(
                    "refers to page " + id + ", but has only " + meta.pageCount + " pages");
        }
        byte[] page = read(id * meta.pageBytes, meta.pageBytes);
        if (BoltFormat.u64(page, 0) != id) {
            throw corruptFile(
                    "has page " + BoltFormat.u64(page, 0) + " at the position of page " + id);
        }
        long overflow = overflowCount(page);
        if (overflow == 0) return page;
        if (overflow >= meta.pageCount - id) {
            throw corruptFile("has page " + id + ", which overflows past the end of the file");
        }
        long bytes = (overflow + 1) * meta.pageBytes;
        if (bytes > Integer.MAX_VALUE - PAGE_HEADER_BYTES) {
            throw corruptFile(
                    "has page "
                            + id
                            + " of "
                            + bytes
                            + " bytes, which exceeds the maximum value size");
        }
        return read(id * meta.pageBytes, (int) bytes);
    }

    /** Returns the number of overflow pages that follow a page. */
    static long overflowCount(byte[] page) {
        return BoltFormat.u32(page, 12) & 0xFFFF_FFFFL;
    }

    StorageException.CorruptionException corruptFile(String problem) {
        return corrupt(path + " " + problem);
    }

    static StorageException.CorruptionException corrupt(String problem) {
        return new StorageException.CorruptionException(
                problem + "; use another copy of the snapshot, or take a new snapshot", null);
    }

    private byte[] read(long offset, int bytes) {
        ByteBuffer buffer = ByteBuffer.allocate(bytes);
        readFully(buffer, offset);
        return buffer.array();
    }

    private void readFully(ByteBuffer buffer, long offset) {
        try {
            while (buffer.hasRemaining()) {
                if (channel.read(buffer, offset + buffer.position()) < 0) {
                    throw corruptFile("was truncated while it was being read");
                }
            }
            decryptor.decrypt(buffer.array(), buffer.limit(), offset);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + path + ": " + e.getMessage(), e);
        }
    }

    private long contentBytes() {
        return hasDigest ? size - DIGEST_BYTES : size;
    }

    // ---- meta pages ----

    /**
     * Returns the valid meta page with the highest transaction ID. The page size is stored in the
     * meta page, so if the first one is invalid, all page sizes are tried to locate the second.
     */
    private MetaPage readNewestMetaPage() throws IOException {
        if (size < 2 * MIN_PAGE_BYTES) throw notBoltFile("has only " + size + " bytes");
        Optional<MetaPage> first = readMetaPage(0);
        Optional<MetaPage> newest = first;
        if (first.isPresent()) {
            Optional<MetaPage> second = readMetaPage(first.get().pageBytes);
            if (second.isPresent() && second.get().transactionId > first.get().transactionId) {
                newest = second;
            }
        }
        for (int bytes = MIN_PAGE_BYTES; newest.isEmpty() && bytes <= MAX_PAGE_BYTES; bytes *= 2) {
            newest = readMetaPage(bytes);
        }
        if (newest.isPresent()) return newest.get();
        if (!looksLikeBolt()) throw notBoltFile("does not begin with a meta page");
        throw corruptFile("has no valid meta page");
    }

    private Optional<MetaPage> readMetaPage(long offset) {
        if (offset + PAGE_HEADER_BYTES + META_BYTES > size) return Optional.empty();
        byte[] page = read(offset + PAGE_HEADER_BYTES, META_BYTES);
        if (BoltFormat.u32(page, 0) != BoltFormat.MAGIC) return Optional.empty();
        int checksumOffset = META_BYTES - Long.BYTES;
        if (BoltFormat.u64(page, checksumOffset) != BoltFormat.fnv1a(page, 0, checksumOffset)) {
            return Optional.empty();
        }
        int version = BoltFormat.u32(page, 4);
        if (version != BoltFormat.VERSION) {
            throw notBoltFile("has format version " + version + ", expected " + BoltFormat.VERSION);
        }
        int pageBytes = BoltFormat.u32(page, 8);
        if (pageBytes < MIN_PAGE_BYTES
                || pageBytes > MAX_PAGE_BYTES
                || Integer.bitCount(pageBytes) != 1) {
            throw corruptFile("has an invalid page size of " + pageBytes + " bytes");
        }
        return Optional.of(
                new MetaPage(
                        pageBytes,
                        BoltFormat.u64(page, 16),
                        BoltFormat.u64(page, 32),
                        BoltFormat.u64(page, 40),
                        BoltFormat.u64(page, 48)));
    }

    /** Returns whether the magic number is present at any possible meta page position. */
    private boolean looksLikeBolt() {
        for (int offset = 0;
                offset <= MAX_PAGE_BYTES;
                offset = offset == 0 ? MIN_PAGE_BYTES : 2 * offset) {
            if (offset + PAGE_HEADER_BYTES + Integer.BYTES > size) return false;
            if (BoltFormat.u32(read(offset + PAGE_HEADER_BYTES, Integer.BYTES), 0)
                    == BoltFormat.MAGIC) {
                return true;
            }
        }
        return false;
    }

    private StorageException.IncompatibleFormatException notBoltFile(String problem) {
        return new StorageException.IncompatibleFormatException(
                path
                        + " is not a bbolt file: it "
                        + problem
                        + "; specify a file written by \"etcdctl snapshot save\"");
    }

    private record MetaPage(
            int pageBytes,
            long rootPageId,
            long freelistPageId,
            long pageCount,
            long transactionId) {}
}
