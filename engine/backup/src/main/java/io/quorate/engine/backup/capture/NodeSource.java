package io.quorate.engine.backup.capture;

import io.quorate.engine.node.Node;
import io.quorate.engine.node.snapshot.SnapshotStreamCodec;
import io.quorate.engine.state.mvcc.Compactor;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;

import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Reads from a running member, on threads other than its own. */
record NodeSource(Node node, RaftLog log) implements BackupSource {
    private static final long CATCH_UP_SECONDS = 2;

    @Override
    public long clusterId() {
        return node.cluster().clusterId();
    }

    @Override
    public long memberId() {
        return node.cluster().memberId();
    }

    /** Reports none while a restore is pending, so that the new history begins after it. */
    @Override
    public long leader() {
        return node.state().isRestorePending() ? 0 : node.cluster().leader();
    }

    @Override
    public boolean catchUp() {
        return node.kv()
                .readBarrier()
                .handle((done, thrown) -> thrown == null)
                .completeOnTimeout(false, CATCH_UP_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    @Override
    public List<LogEntry> read(long first, long last, long maxBytes) {
        return read(log, node.state().applied(), first, last, maxBytes);
    }

    /**
     * A snapshot from the leader replaces the state before it replaces the log, which meanwhile may
     * have uncommitted entries below the applied index. A log that has the applied entry agrees
     * with the committed log up to it (Raft paper, section 5.3).
     */
    static List<LogEntry> read(
            RaftLog log, LogPosition applied, long first, long last, long maxBytes) {
        try {
            boolean committed =
                    last <= applied.index() && log.term(applied.index()) == applied.term();
            return committed ? log.read(first, last + 1, maxBytes) : List.of();
        } catch (IllegalArgumentException outOfRange) {
            // Checking the range first would race with compaction.
            return List.of();
        }
    }

    @Override
    public long stateBytes() {
        return node.state().storage().sizeInUse();
    }

    @Override
    public Snapshot openSnapshot() {
        return new ViewSnapshot(node.state().storage().view());
    }

    private record ViewSnapshot(ReadView view) implements Snapshot {
        @Override
        public LogPosition position() {
            return view.applied();
        }

        /** Compaction may have deleted the record of the newest revision. */
        @Override
        public long revision() {
            try (Cursor newest = view.cursor(Keyspaces.KEY, null, null, /* descending= */ true)) {
                return Math.max(
                        newest.next() ? RevisionKey.mainRevision(newest.key()) : 1,
                        Compactor.lastCompactRevision(new MetaStore(view)));
            }
        }

        @Override
        public void writeTo(OutputStream out) throws IOException {
            SnapshotStreamCodec.write(view, out);
        }

        @Override
        public void close() {
            view.close();
        }
    }
}
