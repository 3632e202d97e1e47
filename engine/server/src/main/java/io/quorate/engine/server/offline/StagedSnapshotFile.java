package io.quorate.engine.server.offline;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.Platform;
import io.quorate.api.common.Sha256;
import io.quorate.engine.formats.bbolt.BoltWriter;
import io.quorate.engine.formats.bbolt.SnapshotExporter;
import io.quorate.engine.server.storage.LockFile;
import io.quorate.engine.server.storage.PathResolver;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.DigestOutputStream;

/**
 * A snapshot file that appears atomically. It is written in the directory {@code FILE.incomplete},
 * which the next command with the same target reuses if this one is killed. Not thread-safe.
 */
final class StagedSnapshotFile implements AutoCloseable {
    private static final int BUFFER_BYTES = 1 << 20;

    private final Path file;
    private final PathResolver resolver = new PathResolver();
    private final Path target;
    private final Path stagingDir;
    private final Path stagedFile;
    private final Path workDir;
    private final LockFile lock;

    /**
     * Locks the target.
     *
     * @throws ConfigException if the file exists, or another command is writing it
     */
    StagedSnapshotFile(Path file) throws IOException {
        this.file = file;
        requireAbsent();
        try {
            Path parent =
                    resolver.createDirectories(requireNonNull(file.toAbsolutePath().getParent()));
            this.target = parent.resolve(requireNonNull(file.getFileName()));
            this.stagingDir = parent.resolve(file.getFileName() + ".incomplete");
            Path stable = resolver.createPrivateDirectory(stagingDir);
            this.stagedFile = stable.resolve("db");
            this.workDir = stable.resolve("work");
            this.lock = LockFile.acquire(stable.resolve("LOCK"));
        } catch (StorageException.LockedException e) {
            resolver.close();
            throw new ConfigException(
                    "another command is writing " + file + "; wait for it to finish, or stop it",
                    e);
        } catch (IOException | RuntimeException e) {
            resolver.close();
            throw e;
        }
    }

    private void requireAbsent() {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new ConfigException(file + " exists; remove it, or choose another file");
        }
    }

    /** Returns an empty directory for temporary data, which {@link #close} deletes. */
    Path createWorkDirectory() throws IOException {
        discardTemporaryData();
        return Files.createDirectory(workDir);
    }

    /** Writes a state with its digest, as {@code etcdctl snapshot save} does. Durable on return. */
    void write(ReadView view) throws IOException {
        BoltWriter writer = BoltWriter.plan(new SnapshotExporter(view));
        Files.createFile(stagedFile, Platform.ownerOnlyFile());
        try (OutputStream out =
                new BufferedOutputStream(Files.newOutputStream(stagedFile), BUFFER_BYTES)) {
            var digesting = new DigestOutputStream(out, Sha256.newDigest());
            writer.writeTo(digesting);
            out.write(digesting.getMessageDigest().digest());
        } catch (IOException e) {
            throw StorageException.of("cannot write " + file, e);
        }
        requireAbsent();
        DurableFiles.publish(stagedFile, target);
    }

    private void discardTemporaryData() throws IOException {
        DurableFiles.deleteTree(workDir);
        Files.deleteIfExists(stagedFile);
    }

    @Override
    public void close() throws IOException {
        try (resolver) {
            try (lock) {
                discardTemporaryData();
            }
            Files.deleteIfExists(stagingDir);
        } catch (DirectoryNotEmptyException e) {
            // The remaining files were not written by this class.
        }
    }
}
