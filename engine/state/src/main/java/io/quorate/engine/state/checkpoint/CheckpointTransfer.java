package io.quorate.engine.state.checkpoint;

import static java.lang.System.Logger.Level.WARNING;
import static java.util.Objects.requireNonNull;

import io.quorate.api.common.LogFields;
import io.quorate.engine.state.index.ForwardingReadView;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;

/**
 * Carries the index checkpoint in a snapshot, as the records of {@link
 * Keyspaces#CHECKPOINT_BLOCKS}. They have empty keys, and must precede those of {@link
 * Keyspaces#CHECKPOINT}. No failure on either side fails the snapshot: the receiver then rebuilds
 * its index.
 */
public final class CheckpointTransfer {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.state");

    private CheckpointTransfer() {}

    /** Returns a view that also has the blocks of its checkpoint. It owns the given view. */
    public static ReadView send(ReadView view, CheckpointStore store) {
        return new SendingView(view, store);
    }

    /** Returns an installer that stores the blocks in a checkpoint. It owns the given installer. */
    public static SnapshotInstaller receive(
            SnapshotInstaller installer, Optional<CheckpointStore> store) {
        return new ReceivingInstaller(installer, store);
    }

    private static void warn(IOException cause) {
        LOG.log(
                WARNING,
                "cannot transfer the index checkpoint with a snapshot",
                LogFields.of("error", cause.toString()));
    }

    private static void closeOrWarn(@Nullable Closeable file) {
        try {
            if (file != null) file.close();
        } catch (IOException e) {
            warn(e);
        }
    }

    private record SendingView(ReadView view, CheckpointStore store) implements ForwardingReadView {
        @Override
        public Cursor cursor(
                Keyspace keyspace,
                byte @Nullable [] from,
                byte @Nullable [] toExclusive,
                boolean descending) {
            Optional<CheckpointRef> ref =
                    keyspace.equals(Keyspaces.CHECKPOINT_BLOCKS)
                            ? CheckpointRef.find(view)
                            : Optional.empty();
            try {
                if (ref.isPresent()) return new BlockCursor(store.open(ref.get().id()));
            } catch (IOException e) {
                warn(e);
            }
            return view.cursor(keyspace, from, toExclusive, descending);
        }
    }

    private static final class BlockCursor implements Cursor {
        private final CheckpointStore.Reader reader;
        private byte @Nullable [] block;

        BlockCursor(CheckpointStore.Reader reader) {
            this.reader = reader;
        }

        @Override
        public boolean next() {
            try {
                block = reader.read();
                return block != null;
            } catch (IOException e) {
                warn(e);
                return false;
            }
        }

        @Override
        public byte[] key() {
            return new byte[0];
        }

        @Override
        public byte[] value() {
            return requireNonNull(block);
        }

        @Override
        public void close() {
            closeOrWarn(reader);
        }
    }

    private static final class ReceivingInstaller implements SnapshotInstaller {
        private final SnapshotInstaller installer;

        /** Empty if the checkpoint is not wanted, or has been given up. */
        private Optional<CheckpointStore> store;

        /** The received checkpoint, unless the store has taken it over. */
        private CheckpointStore.@Nullable Writer writer;

        ReceivingInstaller(SnapshotInstaller installer, Optional<CheckpointStore> store) {
            this.installer = installer;
            this.store = store;
        }

        @Override
        public void put(Keyspace keyspace, byte[] key, byte[] value) {
            try {
                if (keyspace.equals(Keyspaces.CHECKPOINT_BLOCKS)) putBlock(value);
                else if (keyspace.equals(Keyspaces.CHECKPOINT)
                        && Arrays.equals(key, CheckpointRef.KEY)) putRef(value);
                else installer.put(keyspace, key, value);
            } catch (IOException e) {
                warn(e);
                discardCheckpoint();
            }
        }

        private void putBlock(byte[] block) throws IOException {
            if (store.isEmpty()) return;
            if (writer == null) writer = store.get().create();
            writer.write(block);
        }

        /** Stores the reference with the ID that the checkpoint has on this member. */
        private void putRef(byte[] record) throws IOException {
            CheckpointRef sent = CheckpointRef.decode(record).orElse(null);
            if (writer == null || sent == null) return;
            writer.sync();
            var local = new CheckpointRef(writer.id(), sent.revision(), sent.checksum());
            installer.put(Keyspaces.CHECKPOINT, CheckpointRef.KEY, local.encode());
        }

        @Override
        public void prepare() {
            installer.prepare();
        }

        @Override
        public void commit() {
            closeOrWarn(writer);
            writer = null;
            installer.commit();
        }

        @Override
        public void close() {
            discardCheckpoint();
            installer.close();
        }

        private void discardCheckpoint() {
            closeOrWarn(writer);
            try {
                if (writer != null) store.orElseThrow().delete(writer.id());
            } catch (IOException e) {
                warn(e);
            }
            writer = null;
            store = Optional.empty();
        }
    }
}
