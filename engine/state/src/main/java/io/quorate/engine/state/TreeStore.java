package io.quorate.engine.state;

import io.quorate.engine.tree.Tree;
import io.quorate.engine.tree.TreeAnswer;
import io.quorate.engine.tree.TreeCommand;
import io.quorate.engine.tree.TreeLoader;
import io.quorate.engine.tree.TreeRows;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

/** The tree of the v2 API with its rows in the store. Changed by the apply thread. */
final class TreeStore {
    private final Tree tree;

    TreeStore(ReadView view) {
        tree = new Tree();
        replace(view);
    }

    /**
     * Takes what a view holds. Watches of the tree stay.
     *
     * @throws StorageException.Corruption when that is no tree
     */
    void replace(ReadView view) {
        try {
            TreeLoader loader = new TreeLoader();
            for (TreeRows.Table table : TreeRows.Table.values()) {
                try (Cursor rows = view.cursor(keyspace(table), null, null, false)) {
                    while (rows.next()) loader.add(table, rows.key(), rows.value());
                }
            }
            tree.replace(loader);
        } catch (IllegalArgumentException e) {
            throw new StorageException.Corruption(
                    "the keys of the v2 API are damaged ("
                            + e.getMessage()
                            + "); restore this member from a snapshot or from its peers",
                    e);
        }
    }

    Tree tree() {
        return tree;
    }

    TreeAnswer apply(TreeCommand command, WriteBatch batch) {
        return tree.apply(command, new BatchRows(batch));
    }

    void countClusterChange(WriteBatch batch) {
        tree.countClusterChange(new BatchRows(batch));
    }

    void restartIfEmpty(WriteBatch batch) {
        tree.restartIfEmpty(new BatchRows(batch));
    }

    private static Keyspace keyspace(TreeRows.Table table) {
        return switch (table) {
            case NODES -> Keyspaces.TREE;
            case EVENTS -> Keyspaces.TREE_EVENTS;
        };
    }

    private record BatchRows(WriteBatch batch) implements TreeRows {
        @Override
        public void put(Table table, byte[] key, byte[] row) {
            batch.put(keyspace(table), key, row);
        }

        @Override
        public void delete(Table table, byte[] key) {
            batch.delete(keyspace(table), key);
        }
    }
}
