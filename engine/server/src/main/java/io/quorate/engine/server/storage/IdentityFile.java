package io.quorate.engine.server.storage;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.protobuf.ByteString;

import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.MemberScope;
import io.quorate.engine.node.membership.IdentityStore;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.zip.CRC32C;

/**
 * The file {@code member/identity} (ADR 41), {@code member/timeline} (ADR 50) or {@code
 * member/forced}: a format version of one byte, the value, and the CRC32C of both. It is outside
 * the stores, so snapshots do not contain it, and conversions in place keep it.
 *
 * @param memberDir the directory that holds the file
 * @param name the name of the file
 */
public record IdentityFile(Path memberDir, String name) implements IdentityStore {
    private static final byte FORMAT = 1;
    private static final int OVERHEAD_BYTES = 1 + Integer.BYTES;
    private static final int MAX_BYTES = 64 << 10;

    /** Creates the store of the cluster identity. */
    public IdentityFile(Path memberDir) {
        this(memberDir, MemberLayout.IDENTITY_FILE);
    }

    /** Returns the store of the timeline. */
    public static IdentityFile timeline(Path memberDir) {
        return new IdentityFile(memberDir, MemberLayout.TIMELINE_FILE);
    }

    /** Returns the store that remembers a start with {@code --force-new-cluster}. */
    public static IdentityFile forcedStart(Path memberDir) {
        return new IdentityFile(memberDir, MemberLayout.FORCED_START_FILE);
    }

    @Override
    public ByteString read() {
        byte[] content;
        try (var in = Files.newInputStream(path())) {
            content = in.readNBytes(MAX_BYTES);
        } catch (NoSuchFileException e) {
            return ByteString.EMPTY;
        } catch (IOException e) {
            throw StorageException.of("cannot read " + path(), e);
        }
        if (content.length >= OVERHEAD_BYTES) {
            ByteString identity = ByteString.copyFrom(content, 1, content.length - OVERHEAD_BYTES);
            if (Arrays.equals(content, encode(identity))) return identity;
        }
        throw new StorageException.CorruptionException(
                path()
                        + " is corrupt. With automatic membership, keep the file; the cluster replaces this member."
                        + " Otherwise, replace this member; if no quorum is left, see \"Lost data directory\" in docs/operations/failure-modes.md",
                null);
    }

    @Override
    public void write(ByteString identity) {
        try {
            DurableFiles.write(path(), encode(identity));
        } catch (IOException e) {
            throw StorageException.of("cannot write " + path(), e);
        }
    }

    @Override
    public CompletableFuture<Void> probe() {
        // On a hung disk, a virtual thread would block its carrier.
        return CompletableFuture.runAsync(
                this::writeProbeFile, MemberScope.daemonThread("disk-probe")::start);
    }

    /** Unlike the free space, a new file also reveals quotas and a lack of inodes. */
    private void writeProbeFile() {
        try {
            Files.write(
                    memberDir.resolve(name + ".probe"),
                    new byte[MAX_BYTES],
                    CREATE,
                    WRITE,
                    DELETE_ON_CLOSE);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    private static byte[] encode(ByteString identity) {
        ByteBuffer out = ByteBuffer.allocate(identity.size() + OVERHEAD_BYTES);
        out.put(FORMAT);
        identity.copyTo(out);
        CRC32C crc = new CRC32C();
        crc.update(out.array(), 0, out.position());
        out.putInt((int) crc.getValue());
        return out.array();
    }

    private Path path() {
        return memberDir.resolve(name);
    }
}
