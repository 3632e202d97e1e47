package io.quorate.engine.console;

import io.quorate.engine.state.KeySpan;

import java.util.Arrays;
import java.util.Comparator;

/**
 * What stands directly below a prefix: a key, or a folder, which is a longer prefix that ends in a
 * slash. Branches are told apart by {@link #ORDER}, not by {@code equals}.
 */
record Branch(byte[] key, boolean folder) {
    static final Comparator<Branch> ORDER =
            Comparator.comparing(Branch::key, Arrays::compareUnsigned);

    /** The branch of a prefix that leads to a key. A slash in front of a key makes no folder. */
    static Branch toward(byte[] key, byte[] prefix) {
        for (int i = Math.max(1, prefix.length); i < key.length; i++) {
            if (key[i] == '/') return new Branch(Arrays.copyOf(key, i + 1), true);
        }
        return new Branch(key, false);
    }

    KeySpan span() {
        return folder ? KeySpan.prefix(key) : KeySpan.only(key);
    }
}
