package io.quorate.engine.v2store;

import java.util.ArrayList;
import java.util.List;

/**
 * Answers in a line: {@code set /1/a=new @2,2 was old @1,1 +100}, with the indexes of the change
 * and of the making, and the seconds that are left.
 */
final class ResultFormat {
    /** Some time in 2026, at which lives are looked at. */
    static final long NOW = 1_780_000_000_000_000_000L;

    private ResultFormat() {}

    static String result(V2Result result) {
        return switch (result) {
            case V2StoreEvent event -> event(event);
            case V2Result.Found(var path, var node, var index) -> path + node(node, NOW);
            case V2Result.Expired(var nodes, var index) -> "expired " + nodes + " @" + index;
            case V2Result.Rejection(var error, var cause, var index) ->
                    error.code() + " " + cause + " @" + index;
        };
    }

    private static String event(V2StoreEvent event) {
        String current =
                event.node() == null ? " gone @" + event.index() : node(event.node(), event.time());
        String before =
                event.previous() == null
                        ? ""
                        : " was " + node(event.previous(), event.time()).replaceFirst("^=", "");
        return event.action().wireName() + " " + event.path() + current + before;
    }

    private static String node(V2Node node, long time) {
        String ttl = node.expires() == 0 ? "" : " +" + (node.expires() - time) / 1_000_000_000;
        String content = node instanceof V2Node.File file ? "=" + file.value() : "/";
        return content + " @" + node.modifiedIndex() + "," + node.createdIndex() + ttl;
    }

    /** Every node of a tree. */
    static List<String> allNodes(V2Store store) {
        List<String> nodes = new ArrayList<>();
        var keys = (V2Result.Found) store.get(V2Store.KEYS_ROOT);
        NodeTree.walk(keys.path(), keys.node(), (path, node) -> nodes.add(path + node(node, NOW)));
        return nodes;
    }
}
