package io.quorate.engine.server.compat;

import io.quorate.api.common.Platform;
import io.quorate.engine.formats.bbolt.BoltFile;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;

import javax.crypto.Cipher;
import javax.crypto.CipherInputStream;
import javax.crypto.CipherOutputStream;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * A temporary file for data that does not pass through a storage decorator, such as a snapshot from
 * etcd. It is encrypted with AES-CTR and a random key that is kept only in memory, so it leaves no
 * plaintext on disk, even after a crash. It is written once, and deleted when it is closed.
 */
public final class ScratchFile implements AutoCloseable {
    private static final int BLOCK_BYTES = 16;
    private static final int KEY_BYTES = 32;

    private final Path path;
    private final SecretKeySpec key;

    /** Writes the content of a scratch file. */
    public interface Writer {
        void writeTo(OutputStream out) throws IOException;
    }

    private ScratchFile(Path path) {
        byte[] keyBytes = new byte[KEY_BYTES];
        new SecureRandom().nextBytes(keyBytes);
        this.path = path;
        this.key = new SecretKeySpec(keyBytes, "AES");
    }

    /** Writes a file that only its owner can access, replacing any leftover of a crash. */
    public static ScratchFile write(Path path, Writer writer) throws IOException {
        Files.createDirectories(path.getParent());
        Files.deleteIfExists(path);
        Files.createFile(path, Platform.ownerOnlyFile());
        ScratchFile file = new ScratchFile(path);
        try (OutputStream raw = Files.newOutputStream(path);
                OutputStream out = new CipherOutputStream(raw, file.cipherAt(0))) {
            writer.writeTo(out);
        } catch (IOException | RuntimeException | Error e) {
            try (file) {
                throw e;
            }
        }
        return file;
    }

    /** Returns the whole content. Needs no buffer of that size other than the result. */
    public byte[] readAllBytes() throws IOException {
        byte[] bytes = new byte[Math.toIntExact(Files.size(path))];
        try (InputStream in = new CipherInputStream(Files.newInputStream(path), cipherAt(0))) {
            if (in.readNBytes(bytes, 0, bytes.length) == bytes.length) return bytes;
        }
        throw new IOException(path + " was truncated while it was being read");
    }

    /** Opens the content as a bbolt file; see {@link BoltFile#open(Path)}. */
    public BoltFile openBoltFile() throws IOException {
        return BoltFile.open(path, this::decrypt);
    }

    private void decrypt(byte[] bytes, int length, long position) {
        try {
            cipherAt(position).doFinal(bytes, 0, length, bytes, 0);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot decrypt " + path, e);
        }
    }

    /**
     * Returns the key stream from a position onward. In CTR mode, it both encrypts and decrypts.
     */
    private Cipher cipherAt(long position) {
        byte[] counter =
                ByteBuffer.allocate(BLOCK_BYTES)
                        .putLong(Long.BYTES, position / BLOCK_BYTES)
                        .array();
        try {
            Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding");
            cipher.init(Cipher.ENCRYPT_MODE, key, new IvParameterSpec(counter));
            cipher.update(new byte[(int) (position % BLOCK_BYTES)]);
            return cipher;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM does not provide AES-CTR", e);
        }
    }

    /** Deletes the file. A bbolt file that is already open stays readable. */
    @Override
    public void close() throws IOException {
        Files.deleteIfExists(path);
    }
}
