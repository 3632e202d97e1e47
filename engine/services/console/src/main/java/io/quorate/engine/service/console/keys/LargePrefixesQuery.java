package io.quorate.engine.service.console.keys;

import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.mvcc.KeyScan;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Finds the largest children of a prefix. Key counts are exact and come from the index. Sizes are
 * estimated by sampling, so the cost does not grow with the number of keys.
 */
public record LargePrefixesQuery(KvReader reader) implements QueryHandler {
    private static final int PROBE_COUNT = 100;
    private static final int SAMPLE_SIZE = 64;

    @Override
    public PrefixStats execute(QueryContext context) {
        return VisibleKeys.runQuery(reader, context, keys -> collectStats(keys, context));
    }

    private static PrefixStats collectStats(VisibleKeys keys, QueryContext context) {
        List<PrefixStats.Entry> rows = new ArrayList<>();
        for (KeyTreeNode child : candidateChildren(keys, context)) {
            if (!context.budget().tryStep()) break;
            rows.add(estimateSize(child, keys, context.budget()));
        }
        return new PrefixStats(rows, keys.count(KeySpan.prefix(context.arguments().key())));
    }

    /**
     * Returns the first page of children plus every directory with at least 1% of the keys, largest
     * first.
     */
    private static List<KeyTreeNode> candidateChildren(VisibleKeys keys, QueryContext context) {
        Map<KeyTreeNode, Integer> counts = new TreeMap<>(KeyTreeNode.ORDER);
        for (ChildrenQuery.Child child : ChildrenQuery.readPage(keys, context).rows()) {
            counts.put(new KeyTreeNode(child.key(), child.directory()), child.keys());
        }
        byte[] prefix = context.arguments().key();
        KeySpan range = KeySpan.prefix(prefix);
        long total = keys.count(range);
        for (int i = 0; i < PROBE_COUNT && context.budget().tryStep(); i++) {
            keys.keyAt(range, (int) (total * i / PROBE_COUNT))
                    .map(version -> KeyTreeNode.childOf(version.key(), prefix))
                    .filter(KeyTreeNode::directory)
                    .ifPresent(child -> counts.put(child, keys.count(child.span())));
        }
        return counts.keySet().stream()
                .sorted(Comparator.comparing(counts::get, Comparator.reverseOrder()))
                .toList();
    }

    /**
     * Estimates the size of a child by stratified sampling. The position within each stratum is
     * random, because large and small values often alternate.
     */
    private static PrefixStats.Entry estimateSize(
            KeyTreeNode child, VisibleKeys keys, QueryBudget budget) {
        long count = keys.count(child.span());
        long strata = Math.min(count, SAMPLE_SIZE);
        Random random = new Random(count);
        long bytes = 0;
        int sampleCount = 0;
        do {
            long position =
                    random.nextLong(
                            count * sampleCount / strata, count * (sampleCount + 1) / strata);
            KeyScan.Version version = keys.keyAt(child.span(), (int) position).orElseThrow();
            bytes += version.key().length + budget.chargeRead(version.value()).length;
        } while (++sampleCount < strata && budget.tryStep());
        return new PrefixStats.Entry(
                budget.chargeResponse(child.key()),
                child.directory(),
                count,
                bytes * count / sampleCount,
                sampleCount < count);
    }
}
