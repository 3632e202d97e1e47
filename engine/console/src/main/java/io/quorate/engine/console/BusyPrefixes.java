package io.quorate.engine.console;

import io.quorate.engine.state.KeyRows;
import io.quorate.engine.state.KeySpan;
import io.quorate.engine.state.Keyspaces;
import io.quorate.engine.state.StateMachine;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Which branches of a prefix the newest changes went to. The store keeps its rows in the order of
 * their revisions, so they are read backwards, and nothing is counted while nobody asks.
 */
record BusyPrefixes(StateMachine state) implements Question {
    private static final int CHANGES_MAX = 10_000;
    private static final int ROWS_MAX = 100;

    @Override
    public Areas answer(Inquiry inquiry) {
        Collection<Areas.Area> all = tally(inquiry);
        List<Areas.Area> busiest =
                all.stream()
                        .sorted(Comparator.comparingLong(Areas.Area::count).reversed())
                        .limit(ROWS_MAX)
                        .toList();
        return new Areas(busiest, all.stream().mapToLong(Areas.Area::count).sum());
    }

    private Collection<Areas.Area> tally(Inquiry inquiry) {
        byte[] prefix = inquiry.arguments().key();
        KeySpan span = KeySpan.prefix(prefix);
        Effort effort = inquiry.effort();
        Map<Branch, Areas.Area> areas = new TreeMap<>(Branch.ORDER);
        // What a compaction has left is no record of what happened.
        byte[] oldest = KeyRows.rowKey(state.compactRevision() + 1);
        try (ReadView view = state.view();
                Cursor rows = view.cursor(Keyspaces.KEY, oldest, null, true)) {
            for (int seen = 0; seen < CHANGES_MAX && effort.mayGoOn() && rows.next(); seen++) {
                var change = KeyRows.decode(effort.read(rows.value()));
                if (!span.holds(change.key()) || !inquiry.viewer().mayRead(change.key())) continue;
                Branch branch = Branch.toward(change.key(), prefix);
                if (!areas.containsKey(branch)) effort.told(branch.key());
                long bytes = change.key().length + change.value().length;
                areas.merge(
                        branch,
                        new Areas.Area(branch.key(), branch.folder(), 1, bytes, false),
                        BusyPrefixes::sum);
            }
        }
        return areas.values();
    }

    private static Areas.Area sum(Areas.Area a, Areas.Area b) {
        return new Areas.Area(
                a.key(), a.folder(), a.count() + b.count(), a.bytes() + b.bytes(), false);
    }
}
