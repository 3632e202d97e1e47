package io.quorate.engine.v2store;

import java.util.ArrayList;
import java.util.List;

/**
 * Formats results on one line, such as {@code set /1/a=new @2,2 was old @1,1 +100}. The numbers are
 * the modified index, the created index and the remaining TTL in seconds.
 */
final class ResultFormat {
    /** A fixed time in 2026, relative to which TTLs are shown. */
    static final long NOW = 1_780_000_000_000_000_000L;

    private ResultFormat() {}

    static String format(V2Result result) {
        return switch (result) {
            case V2StoreEvent event -> formatEvent(event);
            case V2Result.Found(var path, var node, var index) -> path + formatNode(node, NOW);
            case V2Result.Expired(var nodes, var index) -> "expired " + nodes + " @" + index;
            case V2Result.Rejection(var error, var cause, var index) ->
                    error.code() + " " + cause + " @" + index;
        };
    }

    private static String formatEvent(V2StoreEvent event) {
        String current =
                event.node() == null
                        ? " gone @" + event.index()
                        : formatNode(event.node(), event.time());
        String previous =
                event.previous() == null
                        ? ""
                        : " was "
                                + formatNode(event.previous(), event.time()).replaceFirst("^=", "");
        return event.action().wireName() + " " + event.path() + current + previous;
    }

    private static String formatNode(V2Node node, long time) {
        String ttl = node.expires() == 0 ? "" : " +" + (node.expires() - time) / 1_000_000_000;
        String content = node instanceof V2Node.File file ? "=" + file.value() : "/";
        return content + " @" + node.modifiedIndex() + "," + node.createdIndex() + ttl;
    }

    /** Formats all nodes in the client-visible key tree of a store. */
    static List<String> formatAllNodes(V2Store store) {
        List<String> nodes = new ArrayList<>();
        var keysRoot = (V2Result.Found) store.get(V2Store.KEYS_ROOT);
        NodeTree.walk(
                keysRoot.path(),
                keysRoot.node(),
                (path, node) -> nodes.add(path + formatNode(node, NOW)));
        return nodes;
    }
}
