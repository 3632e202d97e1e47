package io.quorate.engine.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.tree.Tree;
import io.quorate.engine.tree.TreeCommand;
import io.quorate.engine.tree.TreePath;
import io.quorate.engine.tree.TreeRows;

import org.junit.jupiter.api.Test;

import java.util.TreeMap;
import java.util.concurrent.FutureTask;

/** The Raft thread encodes the v2 store, so a stack overflow there would stop the leader. */
final class V2StoreDepthTest {
    @Test
    void deepestTreeIsEncodedAndParsedOnASmallStack() throws Exception {
        Tree tree = new Tree();
        String deepest = Tree.KEYS + "/n".repeat(TreePath.KEY_SEGMENTS_MAX);
        for (String path : new String[] {deepest, "/1/a", "/1/n/a", "/1/n/z", "/1/z/z"}) {
            tree.apply(new TreeCommand.Set(path, "v", false, 0, false, 1), TreeRows.NOWHERE);
        }
        var copy = new FutureTask<>(() -> V2Store.parse(new V2Store(tree, new TreeMap<>()).json()));

        Thread.ofPlatform().stackSize(160 << 10).start(copy);

        assertEquals(tree.hash(), copy.get().tree().hash());
    }
}
