package io.quorate.engine.datadir;

import io.quorate.api.text.JsonReader;
import io.quorate.engine.tree.Children;
import io.quorate.engine.tree.Tree;
import io.quorate.engine.tree.TreeLoader;
import io.quorate.engine.tree.TreeNode;
import io.quorate.engine.tree.TreePath;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/** The v2 store as a snapshot has it: one JSON object with all nodes in each other. */
final class StoreJson {
    /** Go's time without a value. */
    static final String NEVER = "0001-01-01T00:00:00Z";

    private final JsonReader json;
    private final TreeLoader loader;
    private final BiConsumer<String, String> members;

    private StoreJson(JsonReader json, TreeLoader loader, BiConsumer<String, String> members) {
        this.json = json;
        this.loader = loader;
        this.members = members;
    }

    /**
     * Reads all nodes.
     *
     * @param loader takes those of clients
     * @param members takes path and value of the other files
     * @throws IllegalArgumentException for another text
     */
    static void read(String text, TreeLoader loader, BiConsumer<String, String> members) {
        JsonReader json = new JsonReader(text);
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            switch (json.name()) {
                case "Root" -> new StoreJson(json, loader, members).readTree();
                case "CurrentIndex" -> loader.startAt(Long.parseLong(json.word()));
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
        boolean directory;
        String value = "";
        long created;
        long modified;
        long expires;

        OpenNode(String path, boolean moreFields) {
            this.path = path;
            this.moreFields = moreFields;
        }
    }

    /** Reads the tree without recursion, because clients choose its depth. */
    private void readTree() {
        Deque<OpenNode> open = new ArrayDeque<>();
        open.push(new OpenNode(TreePath.ROOT, json.beginObject()));
        while (!open.isEmpty()) {
            OpenNode node = open.peek();
            if (node.moreChildren) {
                open.push(new OpenNode(childPath(node.path), json.beginObject()));
            } else if (node.inChildren) {
                node.inChildren = false;
                node.moreFields = json.moreFields();
            } else if (node.moreFields) {
                readField(node);
                if (!node.inChildren) node.moreFields = json.moreFields();
            } else {
                add(open.pop());
                if (!open.isEmpty()) open.peek().moreChildren = json.moreFields();
            }
        }
    }

    private void readField(OpenNode node) {
        switch (json.name()) {
            case "CreatedIndex" -> node.created = Long.parseLong(json.word());
            case "ModifiedIndex" -> node.modified = Long.parseLong(json.word());
            case "ExpireTime" -> node.expires = nanos(json.text());
            case "Value" -> node.value = json.text();
            case "Children" -> {
                // A file has null here.
                node.directory = json.kind() == JsonReader.Kind.OBJECT;
                node.inChildren = node.directory;
                if (node.directory) node.moreChildren = json.beginObject();
                else json.skip();
            }
            default -> json.skip();
        }
    }

    private String childPath(String parent) {
        String name = json.name();
        if (name.isEmpty() || name.contains("/") || name.equals(".") || name.equals("..")) {
            throw new IllegalArgumentException("invalid node name \"" + name + "\" in " + parent);
        }
        return TreePath.child(parent, name);
    }

    private void add(OpenNode node) {
        String path = node.path;
        if (!path.startsWith(Tree.KEYS + "/") && !(path + "/").startsWith(Tree.AUTH + "/")) {
            if (!node.directory) members.accept(path, node.value);
        } else {
            loader.add(
                    path,
                    node.directory
                            ? new TreeNode.Directory(
                                    Children.NONE, node.expires, node.modified, node.created)
                            : new TreeNode.File(
                                    node.value, node.expires, node.modified, node.created));
        }
    }

    private static long nanos(String time) {
        if (time.equals(NEVER)) {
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
