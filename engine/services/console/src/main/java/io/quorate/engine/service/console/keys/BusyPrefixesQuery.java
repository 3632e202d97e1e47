package io.quorate.engine.service.console.keys;

import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.StorageReader;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.schema.KeyRecords;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Counts the recent writes to each child of a prefix. Scans the revision-ordered store backwards on
 * demand, so the write path keeps no counters. The argument {@code scanned} is the sum of the
 * previous pages.
 */
public record BusyPrefixesQuery(KvReader reader, StorageReader storage) implements QueryHandler {
    private static final int MAX_CHANGES = 10_000;

    /** The JSON around the name of a child. */
    private static final int ENTRY_BYTES = 64;

    @Override
    public PrefixStats execute(QueryContext context) {
        byte[] prefix = context.arguments().key();
        KeySpan span = KeySpan.prefix(prefix);
        QueryBudget budget = context.budget();
        byte[] from = context.arguments().bytes("from");
        long wanted =
                MAX_CHANGES - Math.clamp(context.arguments().number("scanned"), 0, MAX_CHANGES);
        Map<KeyTreeNode, PrefixStats.Entry> stats = new TreeMap<>(KeyTreeNode.ORDER);
        long scanned = 0;
        Optional<byte[]> next = Optional.empty();
        // Versions that survived a compaction are not a record of write activity.
        byte[] oldestRevisionKey = KeyRecords.revisionKey(reader.compactRevision() + 1);
        if (from.length > 0 && Arrays.compareUnsigned(from, oldestRevisionKey) <= 0) {
            return new PrefixStats(List.of(), 0, 0, 0, next);
        }
        budget.tryStep();
        try (ReadView view = storage.view();
                Cursor cursor =
                        view.cursor(
                                Keyspaces.KEY,
                                oldestRevisionKey,
                                from.length == 0 ? null : from,
                                true)) {
            while (scanned < wanted && next.isEmpty() && cursor.next()) {
                scanned++;
                var change = KeyRecords.decode(budget.chargeRead(cursor.value()));
                if (span.contains(change.key()) && context.user().canRead(change.key())) {
                    KeyTreeNode child = KeyTreeNode.childOf(change.key(), prefix);
                    if (!stats.containsKey(child)) {
                        budget.chargeResponse((long) ENTRY_BYTES + child.key().length);
                    }
                    long bytes = (long) change.key().length + change.value().length;
                    stats.merge(
                            child, new PrefixStats.Entry(child, bytes), PrefixStats.Entry::plus);
                }
                if (!budget.tryStep()) next = Optional.of(cursor.key().clone());
            }
        }
        long total = stats.values().stream().mapToLong(PrefixStats.Entry::count).sum();
        return new PrefixStats(List.copyOf(stats.values()), total, scanned, wanted - scanned, next);
    }
}
