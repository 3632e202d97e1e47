package io.quorate.engine.console;

import io.quorate.engine.state.KeyScan;
import io.quorate.engine.state.KeySpan;
import io.quorate.engine.state.StateMachine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Finds keys by a part of their name or value. Deleted keys are found by name until they are
 * compacted, which is the way to their history.
 */
record Search(StateMachine state) implements Question {
    static final int PAGE = 100;
    private static final int BYTES_BEFORE = 16;
    private static final int BYTES_FROM = 80;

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
    public Page answer(Inquiry inquiry) {
        Arguments asked = inquiry.arguments();
        byte[] text = asked.bytes("text");
        if (text.length == 0) throw new Refusal(400, "say in \"text\" what to search for");
        KeySpan all = KeySpan.prefix(asked.key());
        return VisibleKeys.read(
                state,
                inquiry,
                keys -> {
                    var run = new Run(new Needle(text), asked.flag("values"), inquiry.effort());
                    keys.ascend(asked.rest(), run::visit);
                    int left =
                            run.next
                                    .map(key -> keys.count(new KeySpan(key, all.toOrNull())))
                                    .orElse(0);
                    return new Page(run.hits, run.next, left, keys.count(all));
                });
    }

    private static final class Run {
        private final Needle needle;
        private final boolean inValues;
        private final Effort effort;
        private final List<Hit> hits = new ArrayList<>();
        private Optional<byte[]> next = Optional.empty();

        Run(Needle needle, boolean inValues, Effort effort) {
            this.needle = needle;
            this.inValues = inValues;
            this.effort = effort;
        }

        boolean visit(KeyScan.Version version) {
            if (hits.size() == PAGE || !effort.mayGoOn()) {
                next = Optional.of(version.key());
                return false;
            }
            if (needle.in(version.key()) >= 0) {
                add(version, Optional.empty());
            } else if (inValues && !version.isDeletion()) {
                byte[] value = effort.read(version.value());
                int at = needle.in(value);
                if (at >= 0) add(version, Optional.of(around(value, at)));
            }
            return true;
        }

        private void add(KeyScan.Version version, Optional<byte[]> excerpt) {
            hits.add(new Hit(effort.told(version.key()), version.isDeletion(), excerpt));
        }

        private static byte[] around(byte[] value, int at) {
            return Arrays.copyOfRange(
                    value, Math.max(0, at - BYTES_BEFORE), Math.min(value.length, at + BYTES_FROM));
        }
    }
}
