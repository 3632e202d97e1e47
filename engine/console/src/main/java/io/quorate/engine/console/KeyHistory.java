package io.quorate.engine.console;

import io.quorate.engine.state.EtcdError;
import io.quorate.engine.state.KeyScan;
import io.quorate.engine.state.StateMachine;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The changes of a key, newest first and across its deletions. Pages get values by the v3 API. */
record KeyHistory(StateMachine state) implements Question {
    static final int PAGE = 50;

    /**
     * @param readAt a revision at which a range finds it; its own may be compacted
     */
    record Change(long revision, long readAt, boolean created, boolean deleted) {}

    /**
     * @param next the revision that the next page begins with
     */
    record Page(List<Change> rows, Optional<Long> next, long compacted, boolean writable) {}

    @Override
    public Page answer(Inquiry inquiry) {
        byte[] key = inquiry.arguments().key();
        if (!inquiry.viewer().mayRead(key)) throw EtcdError.PERMISSION_DENIED.exception();
        return state.scan(scan -> page(scan, key, inquiry));
    }

    private static Page page(KeyScan scan, byte[] key, Inquiry inquiry) {
        long from = inquiry.arguments().number("from");
        long newest = from > 0 ? from : Long.MAX_VALUE;
        List<Change> rows = new ArrayList<>();
        Optional<KeyScan.Version> next = scan.newest(key);
        while (next.isPresent() && rows.size() < PAGE && inquiry.effort().mayGoOn()) {
            KeyScan.Version version = next.get();
            long revision = version.revision();
            if (revision <= newest) {
                long readAt = Math.max(revision, scan.compactRevision());
                rows.add(
                        new Change(
                                revision,
                                readAt,
                                version.created() == revision,
                                version.isDeletion()));
            }
            next = version.older();
        }
        return new Page(
                rows,
                next.map(version -> Math.min(version.revision(), newest)),
                scan.compactRevision(),
                inquiry.viewer().mayWrite(key));
    }
}
