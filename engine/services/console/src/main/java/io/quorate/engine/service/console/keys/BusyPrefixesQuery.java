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

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds the children of a prefix with the highest number of recent writes. Scans the
 * revision-ordered store backwards on demand, so the write path keeps no counters.
 */
public record BusyPrefixesQuery(KvReader reader, StorageReader storage) implements QueryHandler {
    private static final int MAX_CHANGES = 10_000;
    private static final int MAX_RESULTS = 100;

    @Override
    public PrefixStats execute(QueryContext context) {
        Collection<PrefixStats.Entry> children = countWritesByChild(context);
        List<PrefixStats.Entry> busiest =
                children.stream()
                        .sorted(Comparator.comparingLong(PrefixStats.Entry::count).reversed())
                        .limit(MAX_RESULTS)
                        .toList();
        return new PrefixStats(
                busiest, children.stream().mapToLong(PrefixStats.Entry::count).sum());
    }

    private Collection<PrefixStats.Entry> countWritesByChild(QueryContext context) {
        byte[] prefix = context.arguments().key();
        KeySpan span = KeySpan.prefix(prefix);
        QueryBudget budget = context.budget();
        Map<KeyTreeNode, PrefixStats.Entry> stats = new TreeMap<>(KeyTreeNode.ORDER);
        // Versions that survived a compaction are not a record of write activity.
        byte[] oldestRevisionKey = KeyRecords.revisionKey(reader.compactRevision() + 1);
        try (ReadView view = storage.view();
                Cursor cursor = view.cursor(Keyspaces.KEY, oldestRevisionKey, null, true)) {
            for (int scanned = 0;
                    scanned < MAX_CHANGES && budget.tryStep() && cursor.next();
                    scanned++) {
                var change = KeyRecords.decode(budget.chargeRead(cursor.value()));
                if (!span.contains(change.key()) || !context.user().canRead(change.key())) {
                    continue;
                }
                KeyTreeNode child = KeyTreeNode.childOf(change.key(), prefix);
                if (!stats.containsKey(child)) budget.chargeResponse(child.key());
                long bytes = change.key().length + change.value().length;
                stats.merge(
                        child,
                        new PrefixStats.Entry(child.key(), child.directory(), 1, bytes, false),
                        BusyPrefixesQuery::sum);
            }
        }
        return stats.values();
    }

    private static PrefixStats.Entry sum(PrefixStats.Entry a, PrefixStats.Entry b) {
        return new PrefixStats.Entry(
                a.key(), a.directory(), a.count() + b.count(), a.bytes() + b.bytes(), false);
    }
}
