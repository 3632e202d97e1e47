package com.example.storage;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.WriteBatch.Clear;
import io.quorate.spi.storage.WriteBatch.Delete;
import io.quorate.spi.storage.WriteBatch.Op;
import io.quorate.spi.storage.WriteBatch.Put;
import io.quorate.spi.toolkit.ByteTree;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * All records as of one log position. Immutable, so a view is just a reference to an instance.
 *
 * @param trees one tree per keyspace, by keyspace ID
 * @param bytes the total size of all keys and values
 */
record HeapState(LogPosition applied, Map<Integer, ByteTree<byte[]>> trees, long bytes) {
    static final HeapState EMPTY = new HeapState(LogPosition.NONE, Map.of(), 0);

    ByteTree<byte[]> tree(Keyspace keyspace) {
        return trees.getOrDefault(keyspace.id(), ByteTree.empty());
    }

    /** Returns the state after applying the changes. */
    HeapState with(ChangeSet changes) {
        Map<Integer, ByteTree.Editor<byte[]>> editors = new HashMap<>();
        Function<Keyspace, ByteTree.Editor<byte[]>> editorFor =
                keyspace -> editors.computeIfAbsent(keyspace.id(), id -> tree(keyspace).edit());
        long totalBytes = bytes;
        for (Op op : changes.ops()) {
            switch (op) {
                case Put(var keyspace, var key, var value) ->
                        totalBytes +=
                                size(key, value)
                                        - size(key, editorFor.apply(keyspace).put(key, value));
                case Delete(var keyspace, var key) ->
                        totalBytes -= size(key, editorFor.apply(keyspace).remove(key));
                case Clear(var keyspace) -> {
                    var iterator = editorFor.apply(keyspace).build().iterator(null, null, false);
                    while (iterator.next()) totalBytes -= size(iterator.key(), iterator.value());
                    editors.put(keyspace.id(), ByteTree.<byte[]>empty().edit());
                }
            }
        }
        Map<Integer, ByteTree<byte[]>> newTrees = new HashMap<>(trees);
        editors.forEach((id, editor) -> newTrees.put(id, editor.build()));
        return new HeapState(changes.applied(), newTrees, totalBytes);
    }

    private static long size(byte[] key, byte[] value) {
        return value == null ? 0 : key.length + value.length;
    }

    /** Returns the changes that rebuild this state from an empty one. */
    ChangeSet asChanges() {
        List<Op> puts = new ArrayList<>();
        trees.forEach((id, tree) -> {
            Keyspace keyspace = new Keyspace(id, "");
            var iterator = tree.iterator(null, null, false);
            while (iterator.next()) puts.add(new Put(keyspace, iterator.key(), iterator.value()));
        });
        return new ChangeSet(applied, puts);
    }
}
