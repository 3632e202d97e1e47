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
                case "Root" -> new StoreJson(json, loader, members).node(TreePath.ROOT);
                case "CurrentIndex" -> loader.startAt(Long.parseLong(json.word()));
                default -> json.skip();
            }
        }
        json.end();
    }

    private void node(String path) {
        boolean directory = false;
        String value = "";
        long created = 0;
        long modified = 0;
        long expires = 0;
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            switch (json.name()) {
                case "CreatedIndex" -> created = Long.parseLong(json.word());
                case "ModifiedIndex" -> modified = Long.parseLong(json.word());
                case "ExpireTime" -> expires = nanos(json.text());
                case "Value" -> value = json.text();
                case "Children" -> directory = children(path);
                default -> json.skip();
            }
        }
        if (!path.startsWith(Tree.KEYS + "/") && !(path + "/").startsWith(Tree.AUTH + "/")) {
            if (!directory) members.accept(path, value);
        } else {
            loader.add(
                    path,
                    directory
                            ? new TreeNode.Directory(Children.NONE, expires, modified, created)
                            : new TreeNode.File(value, expires, modified, created));
        }
    }

    /** Whether there can be any: a file says null. */
    private boolean children(String path) {
        if (json.kind() != JsonReader.Kind.OBJECT) {
            json.skip();
            return false;
        }
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            String name = json.name();
            if (name.isEmpty() || name.contains("/") || name.equals(".") || name.equals("..")) {
                throw new IllegalArgumentException("invalid node name \"" + name + "\" in " + path);
            }
            node(TreePath.child(path, name));
        }
        return true;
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
