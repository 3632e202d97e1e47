package io.quorate.engine.backup.capture;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.ManifestName;
import io.quorate.engine.backup.format.BackupWriter;
import io.quorate.engine.backup.format.Manifest;
import io.quorate.spi.backup.BackupStore;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;

/** Uploads one snapshot in parts, and then its manifest. Not thread-safe. */
final class SnapshotUpload {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.backup");

    /** One failed request should not cost a snapshot with thousands of parts. */
    private static final int ATTEMPTS_PER_PART = 3;

    // An open snapshot pins disk space, so an upload that falls this far behind is abandoned.
    private static final Duration GRACE_PERIOD = Duration.ofMinutes(5);
    private static final long MIN_BYTES_PER_SECOND = 256 << 10;

    private final BackupStore store;
    private final BackupWriter writer;
    private final Generation generation;
    private final int partBytes;
    private final Stopwatch age;
    private long parts;
    private long streamBytes;
    private long storedBytes;

    SnapshotUpload(
            BackupStore store,
            BackupWriter writer,
            Generation generation,
            int partBytes,
            Stopwatch age) {
        this.store = store;
        this.writer = writer;
        this.generation = generation;
        this.partBytes = partBytes;
        this.age = age;
    }

    /** Uploads a snapshot and closes it. If that fails, deletes the parts if it can. */
    void run(BackupSource.Snapshot snapshot, LogFingerprint anchor) throws IOException {
        Manifest manifest;
        try (snapshot) {
            var out = new PartStream();
            snapshot.writeTo(out);
            out.uploadPart();
            manifest = new Manifest(snapshot.position(), anchor.digest(), streamBytes);
        } catch (IOException e) {
            deleteParts(e);
            throw e;
        }
        // If this fails it may have taken effect, so the parts must stay.
        writer.writeManifest(new ManifestName(generation, parts, storedBytes), manifest);
        LOG.log(
                INFO,
                "uploaded a backup snapshot",
                LogFields.of(
                        "history", generation.history().id(),
                        "index", generation.stamp().index(),
                        "revision", generation.stamp().revision(),
                        "stored-bytes", storedBytes));
    }

    /** Frees the space for the log and for the next attempt, in case the store is full. */
    private void deleteParts(IOException cause) {
        try {
            for (long part = parts; part >= 0; part--) store.delete(generation.partPath(part));
        } catch (IOException e) {
            // Retention deletes them later.
            if (!e.equals(cause)) cause.addSuppressed(e);
        }
    }

    private void upload(byte[] part, int length) throws IOException {
        if (age.hasElapsed(GRACE_PERIOD.plusSeconds(streamBytes / MIN_BYTES_PER_SECOND))) {
            throw new IOException(
                    "abandoned a snapshot, because the backup store accepts less than %d KiB/s"
                            .formatted(MIN_BYTES_PER_SECOND >> 10));
        }
        for (int attempt = 1; ; attempt++) {
            try {
                storedBytes += writer.writePart(generation, parts, part, length);
                break;
            } catch (IOException e) {
                if (attempt == ATTEMPTS_PER_PART) throw e;
            }
        }
        parts++;
        streamBytes += length;
    }

    /** Cuts a stream into parts. */
    private final class PartStream extends OutputStream {
        private final byte[] buffer = new byte[partBytes];
        private int buffered;

        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            for (int done = 0; done < length; ) {
                if (buffered == buffer.length) uploadPart();
                int count = Math.min(length - done, buffer.length - buffered);
                System.arraycopy(bytes, offset + done, buffer, buffered, count);
                buffered += count;
                done += count;
            }
        }

        void uploadPart() throws IOException {
            upload(buffer, buffered);
            buffered = 0;
        }
    }
}
