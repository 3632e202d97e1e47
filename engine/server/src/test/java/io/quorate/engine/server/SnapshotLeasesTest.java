package io.quorate.engine.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.formats.bbolt.BoltContent;
import io.quorate.engine.formats.bbolt.RestoredRevision;
import io.quorate.engine.formats.bbolt.SnapshotExporter;
import io.quorate.engine.formats.bbolt.SnapshotImporter;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.compat.EtcdApplySettings;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.lease.LeaseCodec;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;

/** A copy of the state misses later renewals, so it must not keep the checkpoints of leases. */
class SnapshotLeasesTest {
    private static final byte[] KEY = LeaseCodec.key(7);
    private static final byte[] CHECKPOINTED = LeaseCodec.encode(new Lease(7, 60, 5));

    @ParameterizedTest
    @CsvSource({"4, 0", "0, 5"})
    void exportKeepsCheckpointsOnlyForPeersOfEtcd(int protocol, long remainingTtl)
            throws IOException {
        Map<String, byte[]> records = new HashMap<>();
        try (StateStore store = storeWithCheckpoint(protocol);
                ReadView view = store.view()) {
            new SnapshotExporter(view)
                    .writeTo(
                            new BoltContent.Sink() {
                                @Override
                                public void beginBucket(byte[] name) {}

                                @Override
                                public void put(byte[] key, byte[] value) {
                                    records.put(Arrays.toString(key), value);
                                }
                            });
        }
        assertEquals(
                new Lease(7, 60, remainingTtl),
                LeaseCodec.decode(KEY, records.get(Arrays.toString(KEY))));
    }

    @Test
    void restoreDropsCheckpoints() {
        try (StateStore source = storeWithCheckpoint(4);
                ReadView view = source.view();
                StateStore target = newStore()) {
            try (SnapshotInstaller installer = target.beginInstall(new LogPosition(1, 1))) {
                new SnapshotImporter(view, List.of(), new RestoredRevision.Unchanged())
                        .importInto(installer);
                installer.commit();
            }
            try (ReadView restored = target.view()) {
                assertEquals(
                        new Lease(7, 60, 0),
                        LeaseCodec.decode(KEY, restored.get(Keyspaces.LEASE, KEY)));
            }
        }
    }

    private static StateStore storeWithCheckpoint(int protocol) {
        StateStore store = newStore();
        var version = new ClusterProtocol(protocol, 0, 0, EtcdApplySettings.DEFAULT);
        try (SnapshotInstaller installer = store.beginInstall(new LogPosition(1, 1))) {
            for (Keyspace keyspace : Keyspaces.ALL) {
                if (keyspace.equals(Keyspaces.LEASE)) installer.put(keyspace, KEY, CHECKPOINTED);
                if (keyspace.equals(Keyspaces.META)) {
                    installer.put(
                            keyspace, MetaStore.key(ClusterProtocol.META_KEY), version.encode());
                }
            }
            installer.commit();
        }
        return store;
    }

    private static StateStore newStore() {
        return ServiceLoader.load(StorageProvider.class).stream()
                .map(ServiceLoader.Provider::get)
                .filter(plugin -> plugin.name().equals("memory"))
                .findAny()
                .orElseThrow()
                .openState(TestStorageEnv.forDirectory(Path.of("unused")));
    }
}
