package io.quorate.api.client.call;

import io.quorate.api.client.ResponseStream;
import io.quorate.api.common.Sha256;
import io.quorate.api.proto.SnapshotResponse;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.security.MessageDigest;
import java.util.Optional;

/** Writes a snapshot stream to a channel and verifies its trailing SHA-256 checksum. */
public final class SnapshotDownloader {
    private static final int CHECKSUM_BYTES = 32;

    private SnapshotDownloader() {}

    /**
     * Copies all chunks, including the checksum.
     *
     * @return the number of bytes written
     * @throws IOException if the checksum is missing or does not match
     */
    public static long copy(ResponseStream<SnapshotResponse> chunks, WritableByteChannel out)
            throws IOException {
        MessageDigest digest = Sha256.newDigest();
        byte[] tail = new byte[0];
        long size = 0;
        for (Optional<SnapshotResponse> chunk = chunks.next();
                chunk.isPresent();
                chunk = chunks.next()) {
            byte[] blob = chunk.get().getBlob().toByteArray();
            writeFully(out, blob);
            size += blob.length;
            // The last 32 bytes so far may be the checksum, so they are withheld from the digest.
            byte[] unhashedBytes = concat(tail, blob);
            int contentBytes = Math.max(0, unhashedBytes.length - CHECKSUM_BYTES);
            digest.update(unhashedBytes, 0, contentBytes);
            tail = new byte[unhashedBytes.length - contentBytes];
            System.arraycopy(unhashedBytes, contentBytes, tail, 0, tail.length);
        }
        if (!MessageDigest.isEqual(digest.digest(), tail)) {
            throw new IOException(
                    "SHA-256 checksum mismatch in the snapshot of "
                            + size
                            + " bytes; save the snapshot again");
        }
        return size;
    }

    private static byte[] concat(byte[] a, byte[] b) {
        byte[] result = new byte[a.length + b.length];
        System.arraycopy(a, 0, result, 0, a.length);
        System.arraycopy(b, 0, result, a.length, b.length);
        return result;
    }

    private static void writeFully(WritableByteChannel out, byte[] bytes) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        while (buffer.hasRemaining()) {
            out.write(buffer);
        }
    }
}
