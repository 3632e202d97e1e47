package io.quorate.engine.formats.datadir;

import io.quorate.api.common.JsonWriter;
import io.quorate.engine.v2store.ChildMap;
import io.quorate.engine.v2store.V2Node;
import io.quorate.engine.v2store.V2NodeVisitor;
import io.quorate.engine.v2store.V2Path;
import io.quorate.engine.v2store.V2Result;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreLoader;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/**
 * etcd's v2 store as it appears in the JSON of a Raft snapshot. The event history is neither read
 * nor written.
 *
 * @param store the keys, users and roles
 * @param clusterNodes the values of the keys below {@code /0}, by path: the members and the cluster
 *     version
 */
public record V2StoreSnapshot(V2Store store, SortedMap<String, String> clusterNodes) {
    private static final String CLUSTER_ROOT = "/0";
    private static final int HISTORY_CAPACITY = 1000;
    private static final V2Node EMPTY_DIRECTORY = new V2Node.Directory(ChildMap.EMPTY, 0, 0, 0);

    /**
     * Parses a snapshot's JSON, in UTF-8.
     *
     * @throws IllegalArgumentException if the text is not a v2 store
     */
    public static V2StoreSnapshot parse(byte[] json) {
        return parse(json, heapBytes -> {});
    }

    /**
     * Parses a snapshot's JSON like {@link #parse(byte[])}.
     *
     * @param sizeCheck receives the heap size of the result after each node; may throw to abort
     */
    public static V2StoreSnapshot parse(byte[] json, LongConsumer sizeCheck) {
        return parse(new ByteArrayInputStream(json), sizeCheck);
    }

    static V2StoreSnapshot parse(InputStream json) {
        return parse(json, heapBytes -> {});
    }

    private static V2StoreSnapshot parse(InputStream json, LongConsumer sizeCheck) {
        V2StoreLoader loader = new V2StoreLoader();
        SortedMap<String, String> clusterNodes = new TreeMap<>();
        V2StoreJsonReader.read(json, loader, clusterNodes::put, sizeCheck);
        return new V2StoreSnapshot(new V2Store(loader), clusterNodes);
    }

    /** Writes the JSON from which etcd can recover this store, in UTF-8 and in small chunks. */
    public void writeJson(OutputStream out) throws IOException {
        try {
            JsonWriter json = JsonWriter.goCompatible(chunk -> write(chunk, out));
            writeStore(json);
            write(json.toString(), out);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static void write(String chunk, OutputStream out) {
        try {
            out.write(chunk.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void writeStore(JsonWriter json) {
        json.beginObject().name("Root");
        beginNode(V2Path.ROOT, EMPTY_DIRECTORY, json).beginObject();
        writeClusterNode(CLUSTER_ROOT, json.name("0"));
        var root = (V2Result.Found) store.peek(V2Path.ROOT);
        writeChildren(V2Path.ROOT, (V2Node.Directory) root.node(), json);
        json.endObject().endObject();
        writeEmptyHistory(json);
        json.name("CurrentIndex").unsigned(store.index()).name("CurrentVersion").value(2);
        json.endObject();
    }

    /**
     * Writes an explicitly empty history. etcd unmarshals the JSON into its existing store, and
     * would otherwise keep its old history, with a gap after it.
     */
    private void writeEmptyHistory(JsonWriter json) {
        json.name("WatcherHub").beginObject().name("EventHistory").beginObject();
        json.name("Queue").beginObject().name("Events").beginArray();
        for (int i = 0; i < HISTORY_CAPACITY; i++) json.nullValue();
        json.endArray().name("Size").value(0).name("Front").value(0).name("Back").value(0);
        json.name("Capacity").value(HISTORY_CAPACITY).endObject();
        json.name("StartIndex")
                .unsigned(store.index() + 1)
                .name("LastIndex")
                .unsigned(store.index());
        json.endObject().endObject();
    }

    private void writeClusterNode(String path, JsonWriter json) {
        if (clusterNodes.containsKey(path)) {
            beginNode(path, new V2Node.File(clusterNodes.get(path), 0, 0, 0), json)
                    .nullValue()
                    .endObject();
            return;
        }
        String prefix = path + "/";
        beginNode(path, EMPTY_DIRECTORY, json).beginObject();
        clusterNodes.keySet().stream()
                .filter(descendant -> descendant.startsWith(prefix))
                .map(descendant -> descendant.substring(prefix.length()).split("/")[0])
                .distinct()
                .forEach(name -> writeClusterNode(prefix + name, json.name(name)));
        json.endObject().endObject();
    }

    private static void writeChildren(String path, V2Node.Directory directory, JsonWriter json) {
        new V2NodeVisitor() {
            @Override
            public boolean enter(String nodePath, String name, V2Node node) {
                beginNode(nodePath, node, json.name(name));
                if (node instanceof V2Node.Directory) json.beginObject();
                else json.nullValue();
                return true;
            }

            @Override
            public void leave(V2Node node) {
                if (node instanceof V2Node.Directory) json.endObject();
                json.endObject();
            }
        }.traverse(path, directory);
    }

    /**
     * Writes the fields of a node, up to and including the name of its {@code "Children"} field.
     */
    private static JsonWriter beginNode(String path, V2Node node, JsonWriter json) {
        String expireTime =
                node.expires() == 0
                        ? V2StoreJsonReader.GO_ZERO_TIME
                        : Instant.EPOCH.plusNanos(node.expires()).toString();
        json.beginObject().name("Path").value(path).name("ExpireTime").value(expireTime);
        json.name("CreatedIndex").unsigned(node.createdIndex());
        json.name("ModifiedIndex").unsigned(node.modifiedIndex());
        json.name("Value").value(node instanceof V2Node.File file ? file.value() : "");
        return json.name("Children");
    }
}
