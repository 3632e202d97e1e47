package io.quorate.engine.service.console.keys;

import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.mvcc.KeyScan;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Which branches of a prefix are large. Their keys are counted exactly, by the index. Their bytes
 * are estimated from a sample, so the cost does not grow with the number of keys.
 */
public record LargePrefixesQuery(StateMachine state) implements QueryHandler {
    private static final int PROBES = 100;
    private static final int SAMPLE_SIZE = 64;

    @Override
    public PrefixStats execute(QueryContext context) {
        return VisibleKeys.read(state, context, keys -> collect(keys, context));
    }

    private static PrefixStats collect(VisibleKeys keys, QueryContext context) {
        List<PrefixStats.Entry> rows = new ArrayList<>();
        for (KeyTreeNode child : candidates(keys, context)) {
            if (!context.budget().tryStep()) break;
            rows.add(estimateSize(child, keys, context.budget()));
        }
        return new PrefixStats(rows, keys.count(KeySpan.prefix(context.arguments().key())));
    }

    /** The first page of them, and every folder with a hundredth of the keys; the fullest first. */
    private static List<KeyTreeNode> candidates(VisibleKeys keys, QueryContext context) {
        Map<KeyTreeNode, Integer> counts = new TreeMap<>(KeyTreeNode.ORDER);
        for (ChildrenQuery.Child child : ChildrenQuery.page(keys, context).rows()) {
            counts.put(new KeyTreeNode(child.key(), child.folder()), child.keys());
        }
        byte[] prefix = context.arguments().key();
        KeySpan range = KeySpan.prefix(prefix);
        long total = keys.count(range);
        for (int i = 0; i < PROBES && context.budget().tryStep(); i++) {
            keys.at(range, (int) (total * i / PROBES))
                    .map(version -> KeyTreeNode.childOf(version.key(), prefix))
                    .filter(KeyTreeNode::folder)
                    .ifPresent(child -> counts.put(child, keys.count(child.span())));
        }
        return counts.keySet().stream()
                .sorted(Comparator.comparing(counts::get, Comparator.reverseOrder()))
                .toList();
    }

    /**
     * Takes a key of each stretch of the branch. The place in the stretch is left to chance, since
     * keys often come in a rhythm: a large one, a small one.
     */
    private static PrefixStats.Entry estimateSize(
            KeyTreeNode child, VisibleKeys keys, QueryBudget budget) {
        long count = keys.count(child.span());
        long strata = Math.min(count, SAMPLE_SIZE);
        Random random = new Random(count);
        long bytes = 0;
        int sampled = 0;
        do {
            long position =
                    random.nextLong(count * sampled / strata, count * (sampled + 1) / strata);
            KeyScan.Version version = keys.at(child.span(), (int) position).orElseThrow();
            bytes += version.key().length + budget.countRead(version.value()).length;
        } while (++sampled < strata && budget.tryStep());
        return new PrefixStats.Entry(
                budget.countResponse(child.key()),
                child.folder(),
                count,
                bytes * count / sampled,
                sampled < count);
    }
}
