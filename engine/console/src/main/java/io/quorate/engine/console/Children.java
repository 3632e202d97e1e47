package io.quorate.engine.console;

import io.quorate.engine.state.KeyScan;
import io.quorate.engine.state.KeySpan;
import io.quorate.engine.state.StateMachine;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A page of the tree. A folder is counted and stepped over by the index, so a row costs O(log n)
 * whatever lies below it, and no value is read.
 */
record Children(StateMachine state) implements Question {
    static final int PAGE = 100;

    record Child(byte[] key, boolean folder, int keys) {}

    /**
     * @param next where the next page begins
     */
    record Page(List<Child> rows, Optional<byte[]> next) {}

    @Override
    public Page answer(Inquiry inquiry) {
        return VisibleKeys.read(state, inquiry, keys -> page(keys, inquiry));
    }

    static Page page(VisibleKeys keys, Inquiry inquiry) {
        byte[] prefix = inquiry.arguments().key();
        KeySpan rest = inquiry.arguments().rest();
        List<Child> rows = new ArrayList<>();
        int passed = 0;
        while (true) {
            Optional<byte[]> next = keys.at(rest, passed).map(KeyScan.Version::key);
            if (next.isEmpty() || rows.size() == PAGE || !inquiry.effort().mayGoOn()) {
                return new Page(rows, next);
            }
            Branch branch = Branch.toward(next.get(), prefix);
            int count = keys.count(branch.span().and(rest).orElseThrow());
            rows.add(new Child(inquiry.effort().told(branch.key()), branch.folder(), count));
            passed += count;
        }
    }
}
