package io.quorate.engine.service.console.keys;

import io.quorate.engine.service.console.query.ConsoleException;
import io.quorate.engine.service.console.query.QueryArguments;
import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.mvcc.KeyScan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Searches keys and, optionally, values for a substring. Deleted keys match by name until they are
 * compacted, which lets users reach their history.
 */
public record SearchQuery(KvReader reader) implements QueryHandler {
    static final int PAGE_SIZE = 100;
    private static final int EXCERPT_BYTES_BEFORE = 16;
    private static final int EXCERPT_BYTES_AFTER = 80;

    /**
     * One match.
     *
     * @param excerpt the part of the value around the match; empty if the key matched
     */
    record Hit(byte[] key, boolean deleted, Optional<byte[]> excerpt) {}

    /**
     * One page of matches.
     *
     * @param next the key at which to resume the search
     * @param remaining how many of the {@code total} keys have not been searched yet
     */
    record Page(List<Hit> rows, Optional<byte[]> next, int remaining, int total) {}

    @Override
    public Page execute(QueryContext context) {
        QueryArguments arguments = context.arguments();
        byte[] text = arguments.bytes("text");
        if (text.length == 0) throw new ConsoleException(400, "\"text\" must not be empty");
        KeySpan range = KeySpan.prefix(arguments.key());
        return VisibleKeys.runQuery(
                reader,
                context,
                keys -> {
                    var scan =
                            new Scan(
                                    new SubstringMatcher(text),
                                    arguments.flag("values"),
                                    context.budget());
                    keys.ascend(arguments.remainingRange(), scan::visit);
                    int remaining =
                            scan.next
                                    .map(key -> keys.count(new KeySpan(key, range.to())))
                                    .orElse(0);
                    return new Page(scan.hits, scan.next, remaining, keys.count(range));
                });
    }

    private static final class Scan {
        private final SubstringMatcher matcher;
        private final boolean searchValues;
        private final QueryBudget budget;
        private final List<Hit> hits = new ArrayList<>();
        private Optional<byte[]> next = Optional.empty();

        Scan(SubstringMatcher matcher, boolean searchValues, QueryBudget budget) {
            this.matcher = matcher;
            this.searchValues = searchValues;
            this.budget = budget;
        }

        boolean visit(KeyScan.Version version) {
            if (hits.size() == PAGE_SIZE || !budget.tryStep()) {
                next = Optional.of(version.key());
                return false;
            }
            if (matcher.isIn(version.key())) {
                addHit(version, Optional.empty());
            } else if (searchValues && !version.isDeletion()) {
                byte[] value = budget.chargeRead(version.value());
                int index = matcher.indexIn(value);
                if (index >= 0) addHit(version, Optional.of(excerpt(value, index)));
            }
            return true;
        }

        private void addHit(KeyScan.Version version, Optional<byte[]> excerpt) {
            hits.add(new Hit(budget.chargeResponse(version.key()), version.isDeletion(), excerpt));
        }

        private static byte[] excerpt(byte[] value, int index) {
            return Excerpts.of(value, index - EXCERPT_BYTES_BEFORE, index + EXCERPT_BYTES_AFTER);
        }
    }
}
