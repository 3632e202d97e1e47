package io.quorate.engine.backup.capture;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.ManifestName;
import io.quorate.engine.backup.catalog.SupersededMark;
import io.quorate.engine.backup.format.BackupReader;
import io.quorate.engine.backup.format.CorruptObjectException;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Deletes the plaintext history that an encrypted one has superseded, once the retention period has
 * passed since its end. Several members may do so at the same time. Not thread-safe.
 *
 * <p>Only the log proves that a history is this cluster's, and the log is soon compacted. That
 * proof is therefore stored in the history, as a {@link SupersededMark}. Further marks measure the
 * retention period in steps, so that a wrong clock cannot end it.
 */
final class PlaintextRetention {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.backup");

    private final BackupStore store;
    private final BackupReader reader;
    private final BackupPolicy policy;
    private final Catalog catalog;
    private final Retention retention;
    private final Set<History> reported = new HashSet<>();

    /** The last encrypted snapshot that was read. */
    private Optional<Generation> lastRead = Optional.empty();

    private boolean isVerified;

    PlaintextRetention(BackupStore store, BackupReader reader, BackupPolicy policy) {
        this.store = store;
        this.reader = reader;
        this.policy = policy;
        this.catalog = new Catalog(store);
        this.retention = new Retention(store);
    }

    /**
     * Applies the retention to the plaintext histories in the store.
     *
     * @param encrypted the end of the current history
     * @param own the plaintext histories that have ended in this member's log
     */
    void apply(HistoryEnd encrypted, Set<History> own, Instant now) throws IOException {
        for (History history : catalog.histories()) {
            if (history.encrypted()) continue;
            Optional<HistoryEnd> end = new HistoryEndReader(catalog).read(history);
            List<SupersededMark> marks =
                    history.clusterId() == encrypted.history().clusterId()
                            ? catalog.marks(history)
                            : List.of();
            if (!marks.isEmpty() || (end.isPresent() && own.contains(history))) {
                // An interrupted deletion may have left no end.
                long endIndex = end.map(HistoryEnd::index).orElse(0L);
                apply(new SupersededMark(history, endIndex, now), marks, encrypted);
            } else if (end.isPresent() && !own.contains(history) && reported.add(history)) {
                LOG.log(
                        WARNING,
                        "the backup store has a plaintext history that this cluster does not continue, so it never expires; delete it when you no longer need it",
                        LogFields.of("history", history.id()));
            }
        }
    }

    private void apply(SupersededMark current, List<SupersededMark> marks, HistoryEnd encrypted)
            throws IOException {
        History history = current.history();
        Instant now = current.time();
        // Members without encryption may have continued the history since a mark.
        List<Instant> times =
                marks.stream()
                        .filter(mark -> mark.endIndex() >= current.endIndex())
                        .map(SupersededMark::time)
                        .toList();
        Duration step = Retention.maxStep(policy).dividedBy(2);
        boolean isExpired = Retention.countExpired(times, policy, now) > 0;
        if (!isExpired
                && times.stream()
                        .allMatch(time -> Duration.between(time, now).abs().compareTo(step) >= 0)) {
            store.put(current.path(), new byte[0]);
        }
        for (SupersededMark mark : marks) {
            if (mark.endIndex() < current.endIndex()) store.delete(mark.path());
        }
        if (!verify(encrypted)) return;
        if (!isExpired) {
            retention.apply(history, policy, now);
            return;
        }
        // The snapshot that was verified may be a retention period old.
        if (!read(encrypted)) return;
        retention.deleteAll(history);
        for (SupersededMark mark : marks) store.delete(mark.path());
        LOG.log(
                INFO,
                "deleted the expired plaintext backup history",
                LogFields.of("history", history.id()));
    }

    private boolean verify(HistoryEnd encrypted) throws IOException {
        return isVerified || read(encrypted);
    }

    /**
     * Returns whether the newest encrypted snapshot is intact. Each is downloaded at most once,
     * unless the store fails.
     */
    private boolean read(HistoryEnd encrypted) throws IOException {
        Optional<Generation> snapshot = encrypted.snapshot();
        if (snapshot.isEmpty()) return false;
        if (snapshot.equals(lastRead)) return isVerified;
        Optional<ManifestName> manifest = catalog.contents(snapshot.get()).manifest();
        if (manifest.isEmpty()) return false;
        isVerified = false;
        lastRead = Optional.empty();
        try {
            reader.readManifest(manifest.get());
            for (long part = 0; part < manifest.get().parts(); part++) {
                reader.readPart(snapshot.get(), part);
            }
            isVerified = true;
        } catch (CorruptObjectException | StorageException e) {
            LOG.log(
                    WARNING,
                    "keeping the plaintext backup history, because the newest encrypted snapshot cannot be read; run \"etcdutl backups verify\"",
                    LogFields.of("error", String.valueOf(e.getMessage())));
        }
        lastRead = snapshot;
        return isVerified;
    }
}
