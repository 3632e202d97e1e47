package io.quorate.engine.service.console.keys;

import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.mvcc.KeyScan;

import java.util.Optional;

/**
 * Measures what a compaction at the current revision would keep and discard. The sizes come from
 * the index, so no values are read. It covers all keys, so it needs the root role.
 */
public record HistorySizeQuery(KvReader reader) implements QueryHandler {
    /** About what a stored record has besides its key and value: revisions, version and lease. */
    static final int RECORD_OVERHEAD_BYTES = 32;

    /**
     * The sizes for one page of keys. The browser adds up the pages.
     *
     * @param currentBytes of the current values
     * @param historyBytes of older values and of deletions
     * @param next the key at which to resume the scan
     */
    record Page(long currentBytes, long historyBytes, Optional<byte[]> next) {}

    @Override
    public Page execute(QueryContext context) {
        context.user().requireRoot();
        return reader.scan(keys -> {
            var scan = new Scan(context.budget());
            keys.ascend(context.arguments().remainingRange(), scan::visit);
            return new Page(scan.currentBytes, scan.historyBytes, scan.next);
        });
    }

    private static final class Scan {
        private final QueryBudget budget;
        private long currentBytes;
        private long historyBytes;
        private Optional<byte[]> next = Optional.empty();

        Scan(QueryBudget budget) {
            this.budget = budget;
        }

        boolean visit(KeyScan.Version newest) {
            if (!budget.tryStep()) {
                next = Optional.of(newest.key());
                return false;
            }
            if (newest.isDeletion()) historyBytes += sizeOf(newest);
            else currentBytes += sizeOf(newest);
            for (var older = newest.older(); older.isPresent(); older = older.get().older()) {
                // This only yields to other queries: a page cannot end within the versions of a
                // key.
                budget.tryStep();
                historyBytes += sizeOf(older.get());
            }
            return true;
        }

        private static long sizeOf(KeyScan.Version version) {
            long valueBytes = version.isDeletion() ? 0 : version.valueBytes();
            return valueBytes + version.key().length + RECORD_OVERHEAD_BYTES;
        }
    }
}
