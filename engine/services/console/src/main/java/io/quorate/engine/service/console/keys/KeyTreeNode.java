package io.quorate.engine.service.console.keys;

import io.quorate.engine.state.model.KeySpan;

import java.util.Arrays;
import java.util.Comparator;

/**
 * A direct child of a prefix in the key tree: either a key or a directory, which is a longer prefix
 * that ends in a slash. Compare instances with {@link #ORDER}, not {@code equals}.
 */
record KeyTreeNode(byte[] key, boolean directory) {
    static final Comparator<KeyTreeNode> ORDER =
            Comparator.comparing(KeyTreeNode::key, Arrays::compareUnsigned);

    /**
     * Returns the child of {@code prefix} that contains {@code key}. A leading slash does not form
     * a directory.
     */
    static KeyTreeNode childOf(byte[] key, byte[] prefix) {
        for (int i = Math.max(1, prefix.length); i < key.length; i++) {
            if (key[i] == '/') return new KeyTreeNode(Arrays.copyOf(key, i + 1), true);
        }
        return new KeyTreeNode(key, false);
    }

    KeySpan span() {
        return directory ? KeySpan.prefix(key) : KeySpan.single(key);
    }
}
