package io.quorate.engine.console;

import io.quorate.engine.state.KeyScan;
import io.quorate.engine.state.KeySpan;
import io.quorate.engine.state.StateMachine;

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
record LargePrefixes(StateMachine state) implements Question {
    private static final int PROBES = 100;
    private static final int SAMPLE = 64;

    @Override
    public Areas answer(Inquiry inquiry) {
        return VisibleKeys.read(state, inquiry, keys -> areas(keys, inquiry));
    }

    private static Areas areas(VisibleKeys keys, Inquiry inquiry) {
        List<Areas.Area> rows = new ArrayList<>();
        for (Branch branch : branches(keys, inquiry)) {
            if (!inquiry.effort().mayGoOn()) break;
            rows.add(weigh(branch, keys, inquiry.effort()));
        }
        return new Areas(rows, keys.count(KeySpan.prefix(inquiry.arguments().key())));
    }

    /** The first page of them, and every folder with a hundredth of the keys; the fullest first. */
    private static List<Branch> branches(VisibleKeys keys, Inquiry inquiry) {
        Map<Branch, Integer> counts = new TreeMap<>(Branch.ORDER);
        for (Children.Child child : Children.page(keys, inquiry).rows()) {
            counts.put(new Branch(child.key(), child.folder()), child.keys());
        }
        byte[] prefix = inquiry.arguments().key();
        KeySpan all = KeySpan.prefix(prefix);
        long total = keys.count(all);
        for (int i = 0; i < PROBES && inquiry.effort().mayGoOn(); i++) {
            keys.at(all, (int) (total * i / PROBES))
                    .map(version -> Branch.toward(version.key(), prefix))
                    .filter(Branch::folder)
                    .ifPresent(branch -> counts.put(branch, keys.count(branch.span())));
        }
        return counts.keySet().stream()
                .sorted(Comparator.comparing(counts::get, Comparator.reverseOrder()))
                .toList();
    }

    /**
     * Takes a key of each stretch of the branch. The place in the stretch is left to chance, since
     * keys often come in a rhythm: a large one, a small one.
     */
    private static Areas.Area weigh(Branch branch, VisibleKeys keys, Effort effort) {
        long count = keys.count(branch.span());
        long stretches = Math.min(count, SAMPLE);
        Random chance = new Random(count);
        long bytes = 0;
        int taken = 0;
        do {
            long place =
                    chance.nextLong(count * taken / stretches, count * (taken + 1) / stretches);
            KeyScan.Version version = keys.at(branch.span(), (int) place).orElseThrow();
            bytes += version.key().length + effort.read(version.value()).length;
        } while (++taken < stretches && effort.mayGoOn());
        return new Areas.Area(
                effort.told(branch.key()),
                branch.folder(),
                count,
                bytes * count / taken,
                taken < count);
    }
}
