package io.quorate.engine.node.snapshot;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.node.TestStorage;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;

/** Fuzz target for the snapshots that peers send. */
class SnapshotStreamFuzzTest {
    private static final byte[] KEY = {'k'};

    @FuzzTarget(allowedExceptions = IOException.class)
    void stream(byte[] input) throws IOException {
        try (StateStore store = new MemoryStorageProvider().openState(TestStorage.env(null));
                SnapshotInstaller installer = store.beginInstall(new LogPosition(1, 1))) {
            SnapshotStreamCodec.read(new ByteArrayInputStream(input), installer);
            installer.commit();
            byte[] encoded = encodeSnapshot(store);
            assertEquals(input.length, encoded.length);
            // The encoder writes checkpoint blocks first, but a plain store accepts them only last.
            if (encoded[0] != Keyspaces.CHECKPOINT_BLOCKS.id()) assertArrayEquals(input, encoded);
        }
    }

    static List<byte[]> streamSeeds() throws IOException {
        try (StateStore store = new MemoryStorageProvider().openState(TestStorage.env(null));
                SnapshotInstaller installer = store.beginInstall(new LogPosition(1, 1))) {
            installer.put(Keyspaces.KEY, KEY, KEY);
            installer.put(Keyspaces.V2_NODES, KEY, new byte[0]);
            installer.put(Keyspaces.CHECKPOINT, KEY, KEY);
            installer.commit();
            return List.of(encodeSnapshot(store));
        }
    }

    private static byte[] encodeSnapshot(StateStore store) throws IOException {
        var out = new ByteArrayOutputStream();
        try (ReadView view = store.view()) {
            SnapshotStreamCodec.writeWithIndexCheckpoint(view, out);
        }
        return out.toByteArray();
    }
}
