package io.quorate.engine.service.console.keys;

import io.quorate.engine.state.model.KeySpan;

import java.util.Arrays;
import java.util.Comparator;

/**
 * What stands directly below a prefix: a key, or a folder, which is a longer prefix that ends in a
 * slash. Branches are told apart by {@link #ORDER}, not by {@code equals}.
 */
record KeyTreeNode(byte[] key, boolean folder) {
    static final Comparator<KeyTreeNode> ORDER =
            Comparator.comparing(KeyTreeNode::key, Arrays::compareUnsigned);

    /** The branch of a prefix that leads to a key. A slash in front of a key makes no folder. */
    static KeyTreeNode childOf(byte[] key, byte[] prefix) {
        for (int i = Math.max(1, prefix.length); i < key.length; i++) {
            if (key[i] == '/') return new KeyTreeNode(Arrays.copyOf(key, i + 1), true);
        }
        return new KeyTreeNode(key, false);
    }

    KeySpan span() {
        return folder ? KeySpan.prefix(key) : KeySpan.single(key);
    }
}
