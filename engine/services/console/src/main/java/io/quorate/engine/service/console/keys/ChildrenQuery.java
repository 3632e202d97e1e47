package io.quorate.engine.service.console.keys;

import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.mvcc.KeyScan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Lists one page of the children of a prefix. The keys of a directory are counted and skipped
 * through the index, so each child costs O(log n) however many keys it contains, and no values are
 * read.
 */
public record ChildrenQuery(KvReader reader) implements QueryHandler {
    static final int PAGE_SIZE = 100;

    record Child(byte[] key, boolean directory, int keys) {}

    /**
     * One page of children.
     *
     * @param next the first key of the next page
     */
    record Page(List<Child> rows, Optional<byte[]> next) {}

    @Override
    public Page execute(QueryContext context) {
        return VisibleKeys.runQuery(reader, context, keys -> readPage(keys, context));
    }

    static Page readPage(VisibleKeys keys, QueryContext context) {
        byte[] prefix = context.arguments().key();
        KeySpan remainingRange = context.arguments().remainingRange();
        List<Child> rows = new ArrayList<>();
        int offset = 0;
        while (true) {
            Optional<byte[]> next = keys.keyAt(remainingRange, offset).map(KeyScan.Version::key);
            if (next.isEmpty() || rows.size() == PAGE_SIZE || !context.budget().tryStep()) {
                return new Page(rows, next);
            }
            KeyTreeNode child = KeyTreeNode.childOf(next.get(), prefix);
            int count = keys.count(child.span().intersect(remainingRange).orElseThrow());
            rows.add(
                    new Child(
                            context.budget().chargeResponse(child.key()),
                            child.directory(),
                            count));
            offset += count;
        }
    }
}
