package io.quorate.engine.formats.datadir;

import io.quorate.api.common.JsonReader;
import io.quorate.engine.v2store.ChildMap;
import io.quorate.engine.v2store.V2Node;
import io.quorate.engine.v2store.V2Path;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreLoader;

import java.io.InputStream;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;

/** Parses the v2 store from the JSON in a snapshot, in which all nodes are nested in one object. */
final class V2StoreJsonReader {
    /** Go's zero {@code time.Time}, which means that a node does not expire. */
    static final String GO_ZERO_TIME = "0001-01-01T00:00:00Z";

    private static final int CLUSTER_NODE_OVERHEAD_BYTES = 128;

    private final JsonReader json;
    private final V2StoreLoader loader;
    private final BiConsumer<String, String> clusterNodeConsumer;
    private final LongConsumer sizeCheck;
    private long clusterNodeBytes;

    private V2StoreJsonReader(
            JsonReader json,
            V2StoreLoader loader,
            BiConsumer<String, String> clusterNodeConsumer,
            LongConsumer sizeCheck) {
        this.json = json;
        this.sizeCheck = sizeCheck;
        this.loader = loader;
        this.clusterNodeConsumer = clusterNodeConsumer;
    }

    /**
     * Parses all nodes.
     *
     * @param loader receives the client keys and the auth nodes
     * @param clusterNodeConsumer receives the path and value of every other non-directory node
     * @param sizeCheck receives the heap size of all nodes so far
     * @throws IllegalArgumentException if the text is not a v2 store
     */
    static void read(
            InputStream text,
            V2StoreLoader loader,
            BiConsumer<String, String> clusterNodeConsumer,
            LongConsumer sizeCheck) {
        JsonReader json = new JsonReader(text);
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            switch (json.name()) {
                case "Root" ->
                        new V2StoreJsonReader(json, loader, clusterNodeConsumer, sizeCheck)
                                .readTree();
                case "CurrentIndex" -> loader.setIndex(Long.parseLong(json.literal()));
                default -> json.skip();
            }
        }
        json.end();
    }

    /** A node whose JSON object has been opened but not yet closed. */
    private static final class OpenNode {
        final String path;
        boolean moreFields;
        boolean inChildren;
        boolean moreChildren;
        boolean isDirectory;
        String value = "";
        long createdIndex;
        long modifiedIndex;
        long expiryEpochNanos;

        OpenNode(String path, boolean moreFields) {
            this.path = path;
            this.moreFields = moreFields;
        }
    }

    /** Reads the tree without recursion, because clients choose its depth. */
    private void readTree() {
        Deque<OpenNode> stack = new ArrayDeque<>();
        stack.push(new OpenNode(V2Path.ROOT, json.beginObject()));
        while (!stack.isEmpty()) {
            OpenNode node = stack.peek();
            if (node.moreChildren) {
                stack.push(new OpenNode(readChildPath(node.path), json.beginObject()));
            } else if (node.inChildren) {
                node.inChildren = false;
                node.moreFields = json.moreFields();
            } else if (node.moreFields) {
                readField(node);
                if (!node.inChildren) node.moreFields = json.moreFields();
            } else {
                emitNode(stack.pop());
                sizeCheck.accept(loader.memoryBytes() + clusterNodeBytes);
                if (!stack.isEmpty()) stack.peek().moreChildren = json.moreFields();
            }
        }
    }

    private void readField(OpenNode node) {
        switch (json.name()) {
            case "CreatedIndex" -> node.createdIndex = Long.parseLong(json.literal());
            case "ModifiedIndex" -> node.modifiedIndex = Long.parseLong(json.literal());
            case "ExpireTime" -> node.expiryEpochNanos = parseEpochNanos(json.string());
            case "Value" -> node.value = json.string();
            case "Children" -> {
                // Null unless the node is a directory.
                node.isDirectory = json.kind() == JsonReader.Kind.OBJECT;
                node.inChildren = node.isDirectory;
                if (node.isDirectory) node.moreChildren = json.beginObject();
                else json.skip();
            }
            default -> json.skip();
        }
    }

    private String readChildPath(String parent) {
        String name = json.name();
        if (name.isEmpty() || name.contains("/") || name.equals(".") || name.equals("..")) {
            throw new IllegalArgumentException("invalid node name \"" + name + "\" in " + parent);
        }
        return V2Path.child(parent, name);
    }

    private void emitNode(OpenNode node) {
        String path = node.path;
        if (!path.startsWith(V2Store.KEYS_ROOT + "/")
                && !(path + "/").startsWith(V2Store.AUTH_ROOT + "/")) {
            if (node.isDirectory) return;
            clusterNodeConsumer.accept(path, node.value);
            clusterNodeBytes +=
                    CLUSTER_NODE_OVERHEAD_BYTES + 2L * (path.length() + node.value.length());
        } else {
            loader.add(
                    path,
                    node.isDirectory
                            ? new V2Node.Directory(
                                    ChildMap.EMPTY,
                                    node.expiryEpochNanos,
                                    node.modifiedIndex,
                                    node.createdIndex)
                            : new V2Node.File(
                                    node.value,
                                    node.expiryEpochNanos,
                                    node.modifiedIndex,
                                    node.createdIndex));
        }
    }

    private static long parseEpochNanos(String time) {
        if (time.equals(GO_ZERO_TIME)) {
            return 0;
        }
        try {
            Instant instant = OffsetDateTime.parse(time).toInstant();
            return TimeUnit.SECONDS.toNanos(instant.getEpochSecond()) + instant.getNano();
        } catch (DateTimeParseException e) {
            throw new IllegalArgumentException("invalid ExpireTime: " + e.getMessage(), e);
        }
    }
}
