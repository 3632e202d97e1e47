package io.quorate.engine.service.console.keys;

import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.mvcc.KeyScan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Lists the changes of a key, newest first and across deletions. The console fetches the values
 * through the v3 API.
 */
public record KeyHistoryQuery(KvReader reader) implements QueryHandler {
    static final int PAGE_SIZE = 50;

    /**
     * One change.
     *
     * @param readRevision a revision at which a range request returns this version; its own
     *     revision may be compacted
     */
    record Change(long revision, long readRevision, boolean created, boolean deleted) {}

    /**
     * One page of changes.
     *
     * @param next the revision at which the next page starts
     */
    record Page(List<Change> rows, Optional<Long> next, long compacted, boolean writable) {}

    @Override
    public Page execute(QueryContext context) {
        byte[] key = context.arguments().key();
        if (!context.user().canRead(key)) throw EtcdError.PERMISSION_DENIED.exception();
        return reader.scan(scan -> readPage(scan, key, context));
    }

    private static Page readPage(KeyScan scan, byte[] key, QueryContext context) {
        long from = context.arguments().number("from");
        long maxRevision = from > 0 ? from : Long.MAX_VALUE;
        List<Change> rows = new ArrayList<>();
        Optional<KeyScan.Version> next = scan.newest(key);
        while (next.isPresent() && rows.size() < PAGE_SIZE && context.budget().tryStep()) {
            KeyScan.Version version = next.get();
            long revision = version.revision();
            if (revision <= maxRevision) {
                long readRevision = Math.max(revision, scan.compactRevision());
                rows.add(
                        new Change(
                                revision,
                                readRevision,
                                version.createRevision() == revision,
                                version.isDeletion()));
            }
            next = version.older();
        }
        return new Page(
                rows,
                next.map(version -> Math.min(version.revision(), maxRevision)),
                scan.compactRevision(),
                context.user().canWrite(key));
    }
}
