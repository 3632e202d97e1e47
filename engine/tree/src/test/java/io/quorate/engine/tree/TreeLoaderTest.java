package io.quorate.engine.tree;

import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class TreeLoaderTest {
    @Test
    void rejectsNodeBelowFile() {
        var loader = new TreeLoader();
        loader.add("/1/a", new TreeNode.File("", 0, 1, 1));
        loader.add("/1/a/b", new TreeNode.File("", 0, 2, 2));
        assertThrows(IllegalArgumentException.class, () -> new Tree(loader));
    }
}
