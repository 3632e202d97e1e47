package io.quorate.engine.v2;

import io.quorate.api.text.JsonWriter;
import io.quorate.engine.tree.Change;
import io.quorate.engine.tree.Tree;
import io.quorate.engine.tree.TreeAnswer.Found;
import io.quorate.engine.tree.TreeNode;
import io.quorate.engine.tree.TreePath;
import io.quorate.engine.tree.TreeVisitor;

import java.time.Instant;
import java.util.concurrent.TimeUnit;

/** Answers of the keys as etcd's v2 API writes them, a line each. */
final class KeyJson {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    /** Of how many levels below a node its children are told. */
    private enum Below {
        NOTHING,
        CHILDREN,
        ALL
    }

    private final JsonWriter json = JsonWriter.likeGo();

    /** From which on a remaining life is told, in nanoseconds since 1970. */
    private final long time;

    private KeyJson(long time) {
        this.time = time;
    }

    /**
     * @param time of the request
     */
    static String found(Found found, boolean recursive, long time) {
        var answer = new KeyJson(time);
        TreeNode node = found.node();
        answer.json.beginObject().name("action").value("get").name("node");
        answer.node(found.path(), node, node.modified(), recursive ? Below.ALL : Below.CHILDREN);
        return answer.line();
    }

    /**
     * @param brief whether the action is enough
     */
    static String change(Change change, boolean brief) {
        var answer = new KeyJson(change.time());
        answer.json.beginObject().name("action").value(change.action().text());
        if (!brief) {
            answer.json.name("node");
            if (change.node() == null) {
                answer.removed(change);
            } else {
                answer.node(change.path(), change.node(), change.index(), Below.NOTHING);
            }
            if (change.previous() != null) {
                TreeNode previous = change.previous();
                answer.json.name("prevNode");
                answer.node(change.path(), previous, previous.modified(), Below.NOTHING);
            }
        }
        return answer.line();
    }

    static String failure(KeyFailure failure) {
        var answer = new KeyJson(0);
        answer.json.beginObject().name("errorCode").value(failure.code);
        answer.json.name("message").value(failure.text);
        if (!failure.reason.isEmpty()) {
            answer.json.name("cause").value(failure.reason);
        }
        answer.json.name("index").unsigned(failure.index);
        return answer.line();
    }

    private String line() {
        // As Go writes bytes that are no text, which have become such marks.
        return json.endObject().toString().replace("\ufffd", "\\ufffd") + "\n";
    }

    private void removed(Change change) {
        json.beginObject().name("key").value(key(change.path()));
        if (change.previous() instanceof TreeNode.Directory) {
            json.name("dir").value(true);
        }
        indexes(change.index(), change.previous().created());
        json.endObject();
    }

    private void node(String path, TreeNode node, long modified, Below below) {
        beginNode(path, node);
        if (node instanceof TreeNode.Directory directory && below != Below.NOTHING) {
            var listing = new Listing(below == Below.ALL);
            listing.traverse(path, directory);
            listing.endChildren();
        }
        endNode(node, modified);
    }

    private void beginNode(String path, TreeNode node) {
        json.beginObject();
        String key = key(path);
        if (!key.isEmpty()) {
            json.name("key").value(key);
        }
        switch (node) {
            case TreeNode.File file -> json.name("value").value(file.value());
            case TreeNode.Directory directory -> json.name("dir").value(true);
        }
        life(node.expires());
    }

    private void endNode(TreeNode node, long modified) {
        indexes(modified, node.created());
        json.endObject();
    }

    private static String key(String path) {
        return path.startsWith(Tree.KEYS) ? path.substring(Tree.KEYS.length()) : path;
    }

    private void life(long expires) {
        if (expires == 0) {
            return;
        }
        long left = expires - time;
        long ttl = left / SECOND + (left % SECOND > 0 ? 1 : 0);
        Instant end = Instant.ofEpochSecond(0, expires);
        json.name("expiration").value(GoTime.text(end));
        if (ttl != 0) {
            json.name("ttl").value(ttl);
        }
    }

    /** Writes the visible descendants of a directory. A node without any has no array. */
    private final class Listing implements TreeVisitor {
        private final boolean recursive;

        /** Whether the innermost open node has a child, and so an open array. */
        private boolean inArray;

        Listing(boolean recursive) {
            this.recursive = recursive;
        }

        @Override
        public boolean enter(String path, String name, TreeNode node) {
            if (TreePath.isHidden(name)) return false;
            if (!inArray) json.name("nodes").beginArray();
            beginNode(path, node);
            inArray = false;
            if (!recursive) leave(node);
            return recursive;
        }

        @Override
        public void leave(TreeNode node) {
            endChildren();
            endNode(node, node.modified());
            inArray = true;
        }

        void endChildren() {
            if (inArray) json.endArray();
        }
    }

    private void indexes(long modified, long created) {
        if (modified != 0) {
            json.name("modifiedIndex").unsigned(modified);
        }
        if (created != 0) {
            json.name("createdIndex").unsigned(created);
        }
    }
}
