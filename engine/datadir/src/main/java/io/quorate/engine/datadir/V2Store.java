package io.quorate.engine.datadir;

import io.quorate.api.text.JsonWriter;
import io.quorate.engine.tree.Children;
import io.quorate.engine.tree.Tree;
import io.quorate.engine.tree.TreeAnswer;
import io.quorate.engine.tree.TreeLoader;
import io.quorate.engine.tree.TreeNode;
import io.quorate.engine.tree.TreePath;
import io.quorate.engine.tree.TreeVisitor;

import java.time.Instant;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Etcd's v2 store in the JSON of a Raft snapshot. Its history of changes is neither read nor
 * written.
 *
 * @param tree the keys, users and roles of clients
 * @param cluster the files below {@code /0}, their values by their paths: members and version
 */
public record V2Store(Tree tree, SortedMap<String, String> cluster) {
    private static final String CLUSTER = "/0";
    private static final int HISTORY_EVENTS = 1000;
    private static final TreeNode DIRECTORY = new TreeNode.Directory(Children.NONE, 0, 0, 0);

    /**
     * Reads one.
     *
     * @throws IllegalArgumentException for another text
     */
    public static V2Store parse(String json) {
        TreeLoader loader = new TreeLoader();
        SortedMap<String, String> cluster = new TreeMap<>();
        StoreJson.read(json, loader, cluster::put);
        return new V2Store(new Tree(loader), cluster);
    }

    /** The text that etcd recovers this store from. */
    public String json() {
        JsonWriter json = JsonWriter.likeGo().beginObject().name("Root");
        begin(TreePath.ROOT, DIRECTORY, json).beginObject();
        writeCluster(CLUSTER, json.name("0"));
        var root = (TreeAnswer.Found) tree.peek(TreePath.ROOT);
        writeChildren(TreePath.ROOT, (TreeNode.Directory) root.node(), json);
        json.endObject().endObject();
        writeEmptyHistory(json);
        json.name("CurrentIndex").unsigned(tree.index()).name("CurrentVersion").value(2);
        return json.endObject().toString();
    }

    /** Etcd reads the text into the store it has, whose history would stay with a gap behind it. */
    private void writeEmptyHistory(JsonWriter json) {
        json.name("WatcherHub").beginObject().name("EventHistory").beginObject();
        json.name("Queue").beginObject().name("Events").beginArray();
        for (int i = 0; i < HISTORY_EVENTS; i++) json.nullValue();
        json.endArray().name("Size").value(0).name("Front").value(0).name("Back").value(0);
        json.name("Capacity").value(HISTORY_EVENTS).endObject();
        json.name("StartIndex").unsigned(tree.index() + 1).name("LastIndex").unsigned(tree.index());
        json.endObject().endObject();
    }

    private void writeCluster(String path, JsonWriter json) {
        if (cluster.containsKey(path)) {
            begin(path, new TreeNode.File(cluster.get(path), 0, 0, 0), json)
                    .nullValue()
                    .endObject();
            return;
        }
        String prefix = path + "/";
        begin(path, DIRECTORY, json).beginObject();
        cluster.keySet().stream()
                .filter(below -> below.startsWith(prefix))
                .map(below -> below.substring(prefix.length()).split("/")[0])
                .distinct()
                .forEach(name -> writeCluster(prefix + name, json.name(name)));
        json.endObject().endObject();
    }

    private static void writeChildren(String path, TreeNode.Directory directory, JsonWriter json) {
        new TreeVisitor() {
            @Override
            public boolean enter(String at, String name, TreeNode node) {
                begin(at, node, json.name(name));
                if (node instanceof TreeNode.Directory) json.beginObject();
                else json.nullValue();
                return true;
            }

            @Override
            public void leave(TreeNode node) {
                if (node instanceof TreeNode.Directory) json.endObject();
                json.endObject();
            }
        }.traverse(path, directory);
    }

    /** Writes a node up to the place of its children. */
    private static JsonWriter begin(String path, TreeNode node, JsonWriter json) {
        String end =
                node.expires() == 0
                        ? StoreJson.NEVER
                        : Instant.EPOCH.plusNanos(node.expires()).toString();
        json.beginObject().name("Path").value(path).name("ExpireTime").value(end);
        json.name("CreatedIndex").unsigned(node.created());
        json.name("ModifiedIndex").unsigned(node.modified());
        json.name("Value").value(node instanceof TreeNode.File file ? file.value() : "");
        return json.name("Children");
    }
}
