package io.quorate.engine.service.console.keys;

import io.quorate.engine.service.console.query.ConsoleException;
import io.quorate.engine.service.console.query.QueryArguments;
import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.mvcc.KeyScan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Finds keys by a part of their name or value. Deleted keys are found by name until they are
 * compacted, which is the way to their history.
 */
public record SearchQuery(StateMachine state) implements QueryHandler {
    static final int PAGE_SIZE = 100;
    private static final int EXCERPT_BYTES_BEFORE = 16;
    private static final int EXCERPT_BYTES_AFTER = 80;

    /**
     * @param excerpt of the value around what was found; empty when the name has it
     */
    record Hit(byte[] key, boolean deleted, Optional<byte[]> excerpt) {}

    /**
     * @param next where the search is to go on
     * @param left of the {@code total} of keys, those that are not searched yet
     */
    record Page(List<Hit> rows, Optional<byte[]> next, int left, int total) {}

    @Override
    public Page execute(QueryContext context) {
        QueryArguments arguments = context.arguments();
        byte[] text = arguments.bytes("text");
        if (text.length == 0) throw new ConsoleException(400, "say in \"text\" what to search for");
        KeySpan range = KeySpan.prefix(arguments.key());
        return VisibleKeys.read(
                state,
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
        private final boolean inValues;
        private final QueryBudget budget;
        private final List<Hit> hits = new ArrayList<>();
        private Optional<byte[]> next = Optional.empty();

        Scan(SubstringMatcher matcher, boolean inValues, QueryBudget budget) {
            this.matcher = matcher;
            this.inValues = inValues;
            this.budget = budget;
        }

        boolean visit(KeyScan.Version version) {
            if (hits.size() == PAGE_SIZE || !budget.tryStep()) {
                next = Optional.of(version.key());
                return false;
            }
            if (matcher.indexIn(version.key()) >= 0) {
                add(version, Optional.empty());
            } else if (inValues && !version.isDeletion()) {
                byte[] value = budget.countRead(version.value());
                int index = matcher.indexIn(value);
                if (index >= 0) add(version, Optional.of(excerpt(value, index)));
            }
            return true;
        }

        private void add(KeyScan.Version version, Optional<byte[]> excerpt) {
            hits.add(new Hit(budget.countResponse(version.key()), version.isDeletion(), excerpt));
        }

        private static byte[] excerpt(byte[] value, int index) {
            return Arrays.copyOfRange(
                    value,
                    Math.max(0, index - EXCERPT_BYTES_BEFORE),
                    Math.min(value.length, index + EXCERPT_BYTES_AFTER));
        }
    }
}
