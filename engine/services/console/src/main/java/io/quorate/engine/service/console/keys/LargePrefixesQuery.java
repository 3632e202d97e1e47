package io.quorate.engine.service.console.keys;

import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.mvcc.KeyScan;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;

/**
 * Finds the largest children of a prefix, by size or by number of keys. Both are exact and come
 * from the index, so no values are read.
 *
 * <p>A page has its first and its last child, which other pages may continue, and the largest of
 * the others. The sum of all pages therefore contains the largest children of the whole prefix.
 */
public record LargePrefixesQuery(KvReader reader) implements QueryHandler {
    static final int MAX_RANKED = 100;

    @Override
    public PrefixStats execute(QueryContext context) {
        return VisibleKeys.runQuery(reader, context, keys -> new Scan(context).run(keys));
    }

    private static final class Scan {
        private final byte[] prefix;
        private final KeySpan range;
        private final QueryBudget budget;
        private final Comparator<PrefixStats.Entry> order;
        private final PriorityQueue<PrefixStats.Entry> largest;
        private final List<PrefixStats.Entry> rows = new ArrayList<>();
        private PrefixStats.@Nullable Entry current;
        private long scanned;
        private Optional<byte[]> next = Optional.empty();

        Scan(QueryContext context) {
            this.prefix = context.arguments().key();
            this.range = context.arguments().remainingRange();
            this.budget = context.budget();
            this.order =
                    context.arguments().text("by").equals("count")
                            ? Comparator.comparingLong(PrefixStats.Entry::count)
                            : Comparator.comparingLong(PrefixStats.Entry::bytes);
            this.largest = new PriorityQueue<>(order);
        }

        PrefixStats run(VisibleKeys keys) {
            keys.ascend(range, this::visit);
            if (current != null) keep(current);
            rows.addAll(largest);
            return new PrefixStats(rows, scanned, scanned, keys.count(range) - scanned, next);
        }

        private boolean visit(KeyScan.Version version) {
            if (!budget.tryStep()) {
                next = Optional.of(version.key());
                return false;
            }
            if (version.isDeletion()) return true;
            scanned++;
            long bytes = (long) version.key().length + version.valueBytes();
            var entry = new PrefixStats.Entry(KeyTreeNode.childOf(version.key(), prefix), bytes);
            if (current != null && Arrays.equals(current.key(), entry.key())) {
                current = current.plus(entry);
                return true;
            }
            if (current != null) finish(current);
            current = entry;
            return true;
        }

        private void finish(PrefixStats.Entry child) {
            if (rows.isEmpty()) {
                keep(child);
            } else if (largest.size() < MAX_RANKED || order.compare(child, largest.element()) > 0) {
                budget.chargeResponse(child.key());
                largest.add(child);
                if (largest.size() > MAX_RANKED) largest.remove();
            }
        }

        private void keep(PrefixStats.Entry child) {
            budget.chargeResponse(child.key());
            rows.add(child);
        }
    }
}
