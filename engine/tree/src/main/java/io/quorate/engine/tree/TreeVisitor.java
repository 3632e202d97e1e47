package io.quorate.engine.tree;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** Receives the nodes of a depth-first traversal, siblings in order of name. */
public interface TreeVisitor {
    /**
     * Visits a node before its children.
     *
     * @return whether to visit its children and then call {@link #leave}
     */
    boolean enter(String path, String name, TreeNode node);

    /** Visits a node after its children. */
    void leave(TreeNode node);

    /**
     * Visits all descendants of a directory. Does not recurse: clients choose the depth of the
     * tree, and must not be able to overflow the stack.
     */
    default void traverse(String path, TreeNode.Directory directory) {
        // A step without a name leaves its node.
        record Step(String parent, String name, TreeNode node) {}
        Deque<Step> pending = new ArrayDeque<>();
        List<Step> children = new ArrayList<>();
        directory.children().forEach((name, node) -> pending.addLast(new Step(path, name, node)));
        for (Step step = pending.poll(); step != null; step = pending.poll()) {
            if (step.name == null) {
                leave(step.node);
                continue;
            }
            String at = TreePath.child(step.parent, step.name);
            if (!enter(at, step.name, step.node)) continue;
            pending.push(new Step(at, null, step.node));
            if (step.node instanceof TreeNode.Directory below) {
                below.children().forEach((name, node) -> children.add(new Step(at, name, node)));
                children.reversed().forEach(pending::push);
                children.clear();
            }
        }
    }
}
