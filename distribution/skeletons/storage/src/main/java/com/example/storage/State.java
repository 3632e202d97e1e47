package com.example.storage;

import io.quorate.spi.storage.Applied;
import io.quorate.spi.storage.ByteTree;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.WriteBatch.Clear;
import io.quorate.spi.storage.WriteBatch.Delete;
import io.quorate.spi.storage.WriteBatch.Op;
import io.quorate.spi.storage.WriteBatch.Put;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * All rows at one position. It never changes, so a view is a reference to one.
 *
 * @param trees by the id of their keyspace
 * @param bytes of all keys and values
 */
record State(Applied applied, Map<Integer, ByteTree<byte[]>> trees, long bytes) {
    static final State EMPTY = new State(Applied.NONE, Map.of(), 0);

    ByteTree<byte[]> tree(Keyspace keyspace) {
        return trees.getOrDefault(keyspace.id(), ByteTree.empty());
    }

    /** The state after some changes. */
    State with(Changes changes) {
        Map<Integer, ByteTree.Editor<byte[]>> editors = new HashMap<>();
        Function<Keyspace, ByteTree.Editor<byte[]>> edit =
                space -> editors.computeIfAbsent(space.id(), id -> tree(space).edit());
        long total = bytes;
        for (Op op : changes.ops()) {
            switch (op) {
                case Put(var space, var key, var value) ->
                        total += size(key, value) - size(key, edit.apply(space).put(key, value));
                case Delete(var space, var key) ->
                        total -= size(key, edit.apply(space).remove(key));
                case Clear(var space) -> {
                    var rows = edit.apply(space).tree().walk(null, null, false);
                    while (rows.next()) total -= size(rows.key(), rows.value());
                    editors.put(space.id(), ByteTree.<byte[]>empty().edit());
                }
            }
        }
        Map<Integer, ByteTree<byte[]>> changed = new HashMap<>(trees);
        editors.forEach((id, editor) -> changed.put(id, editor.tree()));
        return new State(changes.applied(), changed, total);
    }

    private static long size(byte[] key, byte[] valueOrNull) {
        return valueOrNull == null ? 0 : key.length + valueOrNull.length;
    }

    /** The changes that make this state of an empty one. */
    Changes asChanges() {
        List<Op> puts = new ArrayList<>();
        trees.forEach((id, tree) -> {
            Keyspace space = new Keyspace(id, "");
            var rows = tree.walk(null, null, false);
            while (rows.next()) puts.add(new Put(space, rows.key(), rows.value()));
        });
        return new Changes(applied, puts);
    }
}
