package io.quorate.engine.v2store;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** Receives the nodes of a depth-first traversal. Siblings are visited in order of their names. */
public interface V2NodeVisitor {
    /**
     * Visits a node before its children.
     *
     * @return whether to visit its children and then call {@link #leave}
     */
    boolean enter(String path, String name, V2Node node);

    /** Visits a node after its children. */
    void leave(V2Node node);

    /**
     * Visits all descendants of a directory. Does not recurse: clients choose the depth of the
     * tree, and must not be able to overflow the stack.
     */
    default void traverse(String path, V2Node.Directory directory) {
        // A step without a name stands for the call to leave().
        record Step(String parent, @Nullable String name, V2Node node) {}
        Deque<Step> pendingSteps = new ArrayDeque<>();
        List<Step> children = new ArrayList<>();
        directory
                .children()
                .forEach((name, node) -> pendingSteps.addLast(new Step(path, name, node)));
        for (Step step = pendingSteps.poll(); step != null; step = pendingSteps.poll()) {
            if (step.name == null) {
                leave(step.node);
                continue;
            }
            String nodePath = V2Path.child(step.parent, step.name);
            if (!enter(nodePath, step.name, step.node)) continue;
            pendingSteps.push(new Step(nodePath, null, step.node));
            if (step.node instanceof V2Node.Directory subdirectory) {
                subdirectory
                        .children()
                        .forEach((name, node) -> children.add(new Step(nodePath, name, node)));
                children.reversed().forEach(pendingSteps::push);
                children.clear();
            }
        }
    }
}
