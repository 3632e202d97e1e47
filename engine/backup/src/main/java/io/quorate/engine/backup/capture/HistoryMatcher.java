package io.quorate.engine.backup.capture;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.WriterId;
import io.quorate.engine.backup.format.LogPoint;

import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Finds the history that this member's log continues. Not thread-safe.
 *
 * <p>The cluster ID does not decide that: a repeated restore, a copy of a disk and a disk that was
 * rolled back all keep it. Instead, the fingerprints in the newest object names are compared with
 * the log. A history is <em>foreign</em>, for good, if one of them differs or if the history has
 * entries that this cluster has not committed. If several histories match, all members choose the
 * newest.
 */
final class HistoryMatcher {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.backup");

    private final Catalog catalog;
    private final HistoryEndReader heads;
    private final BackupSource source;
    private final LongSupplier appliedIndex;
    private final WriterId self;
    private final boolean encrypts;
    private final Set<History> foreign = new HashSet<>();

    /** For each plaintext history, whether it has ended in this member's log, if that encrypts. */
    private final Map<History, Boolean> plaintext = new HashMap<>();

    /** The end that was verified last. It can be compared even after the log has been compacted. */
    private Optional<HistoryMatch.Verified> lastVerified = Optional.empty();

    private Instant newestCreation = Instant.EPOCH;

    HistoryMatcher(
            Catalog catalog,
            HistoryEndReader heads,
            BackupSource source,
            LongSupplier appliedIndex,
            WriterId self,
            boolean encrypts) {
        this.catalog = catalog;
        this.heads = heads;
        this.source = source;
        this.appliedIndex = appliedIndex;
        this.self = self;
        this.encrypts = encrypts;
    }

    /** Updates a match. Lists only its own history, as long as that still matches. */
    HistoryMatch update(HistoryMatch previous) throws IOException {
        if (previous instanceof HistoryMatch.Found found
                && !(found instanceof HistoryMatch.Unverified)) {
            HistoryMatch match = match(found.head().history());
            if (isConclusive(match)) return match;
        }
        return search();
    }

    /** Examines all histories, and checks that the newest snapshot is still there. */
    HistoryMatch search() throws IOException {
        heads.invalidate();
        List<History> histories = catalog.histories();
        foreign.retainAll(Set.copyOf(histories));
        if (encrypts) comparePlaintext(histories);
        Optional<HistoryMatch.Found> furthest = Optional.empty();
        for (History history : histories.reversed()) {
            if (history.clusterId() != source.clusterId()) continue;
            if (history.created().isAfter(newestCreation)) newestCreation = history.created();
            if (foreign.contains(history) || (encrypts && !history.encrypted())) continue;
            HistoryMatch match = match(history);
            if (isConclusive(match)) return match;
            if (match instanceof HistoryMatch.Found found
                    && furthest.filter(f -> f.head().index() >= found.head().index()).isEmpty()) {
                furthest = Optional.of(found);
            }
        }
        return furthest.isPresent() ? furthest.get() : new HistoryMatch.None();
    }

    /** Compares each plaintext history with the log, as soon as the member has reached its end. */
    private void comparePlaintext(List<History> histories) throws IOException {
        plaintext.keySet().retainAll(Set.copyOf(histories));
        for (History history : histories) {
            if (history.encrypted()
                    || history.clusterId() != source.clusterId()
                    || foreign.contains(history)
                    || plaintext.containsKey(history)) {
                continue;
            }
            if (match(history) instanceof HistoryMatch.Found found
                    && found.head().index() <= appliedIndex.getAsLong()) {
                plaintext.put(history, !(found instanceof HistoryMatch.Unverified));
            }
        }
    }

    /** Returns the plaintext histories that have ended in the log of this encrypting member. */
    Set<History> ownPlaintext() {
        return plaintext.keySet().stream()
                .filter(plaintext::get)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns a creation time that makes a new history the newest, despite clock skew. */
    Instant creationTime(Instant now) {
        return now.isAfter(newestCreation) ? now : newestCreation.plusMillis(1);
    }

    /** Returns whether a history is the last one that was found to end in this member's log. */
    boolean wasLastVerified(History history) {
        return lastVerified.filter(last -> last.head().history().equals(history)).isPresent();
    }

    /** A member that is behind a history must catch up before it considers older ones. */
    private boolean isConclusive(HistoryMatch match) {
        return switch (match) {
            case HistoryMatch.None _ -> false;
            case HistoryMatch.Unverified(HistoryEnd head, var _) ->
                    head.index() > appliedIndex.getAsLong();
            case HistoryMatch.Found _ -> true;
        };
    }

    private HistoryMatch match(History history) throws IOException {
        HistoryEnd head = heads.read(history).orElse(null);
        if (head == null) return new HistoryMatch.None();
        BackupPosition end = head.end();
        if (end.index() > appliedIndex.getAsLong()) {
            // The listing came first, so all entries in it were committed before this barrier.
            if (!source.catchUp()) return new HistoryMatch.Unverified(head, LogFingerprint.UNKNOWN);
            if (end.index() > appliedIndex.getAsLong()) return reject(history, end);
        }
        LogFingerprint anchor = anchorAt(end.index());
        for (BackupPosition stamp : lastStampOfEachWriter(head)) {
            LogFingerprint own = stamp.index() == end.index() ? anchor : anchorAt(stamp.index());
            if (!isComparable(own, stamp)) continue;
            if (own.fingerprint() != stamp.fingerprint()) return reject(history, stamp);
        }
        boolean verified = isComparable(anchor, end) || end.writer().equals(self);
        if (history.encrypted() != encrypts) {
            return verified
                    ? new HistoryMatch.Encrypted(head, anchor)
                    : new HistoryMatch.Unverified(head, anchor);
        }
        // Who wrote the end proves nothing: a process that uploaded the common past of two clones
        // goes on to upload the log of only one of them.
        if (!verified) return new HistoryMatch.Unverified(head, anchor);
        lastVerified = Optional.of(new HistoryMatch.Verified(head, anchor));
        return lastVerified.get();
    }

    private LogFingerprint anchorAt(long index) {
        return lastVerified
                .filter(last -> last.head().index() == index)
                .map(HistoryMatch.Verified::anchor)
                .filter(LogFingerprint::isKnown)
                .orElseGet(() -> LogFingerprint.find(source, index));
    }

    private static boolean isComparable(LogFingerprint anchor, BackupPosition stamp) {
        return anchor.isKnown() && stamp.fingerprint() != LogPoint.UNKNOWN;
    }

    /** The end alone would not reveal a clone that writes to the same history, but lags behind. */
    private static Collection<BackupPosition> lastStampOfEachWriter(HistoryEnd head) {
        Map<WriterId, BackupPosition> last = new LinkedHashMap<>();
        for (BackupPosition stamp : head.stamps()) {
            last.merge(stamp.writer(), stamp, (a, b) -> a.index() >= b.index() ? a : b);
        }
        return last.values();
    }

    private HistoryMatch reject(History history, BackupPosition stamp) {
        foreign.add(history);
        LOG.log(
                INFO,
                "a backup history has this cluster's ID but a different log; not continuing it",
                LogFields.of(
                        "history", history.id(),
                        "index", stamp.index(),
                        "writer-member-id", Long.toHexString(stamp.writer().memberId())));
        return new HistoryMatch.None();
    }
}
