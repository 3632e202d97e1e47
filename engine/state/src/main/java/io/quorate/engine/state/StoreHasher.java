package io.quorate.engine.state;

import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;

import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32C;

/**
 * Computes the hash of the whole store as etcd does: a CRC-32C of each keyspace's name and records,
 * in order of the names. Meta records that may differ between members are excluded.
 */
final class StoreHasher {
    private static final Set<String> MEMBER_LOCAL_KEYS =
            Set.of(
                    "consistent_index",
                    "term",
                    "storageVersion",
                    "confState",
                    ClusterProtocol.META_KEY,
                    MetaStore.AUTH_ENABLED_AT_KEY);
    private static final List<Keyspace> KEYSPACES_BY_NAME =
            Keyspaces.ALL.stream().sorted(Comparator.comparing(Keyspace::name)).toList();

    private StoreHasher() {}

    static int hash(ReadView view) {
        CRC32C crc = new CRC32C();
        for (Keyspace keyspace : KEYSPACES_BY_NAME) {
            crc.update(keyspace.name().getBytes(StandardCharsets.UTF_8));
            try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
                while (cursor.next()) {
                    if (isMemberLocal(keyspace, cursor.key())) continue;
                    crc.update(cursor.key());
                    crc.update(cursor.value());
                }
            }
        }
        return (int) crc.getValue();
    }

    private static boolean isMemberLocal(Keyspace keyspace, byte[] key) {
        return keyspace.equals(Keyspaces.META)
                && MEMBER_LOCAL_KEYS.contains(new String(key, StandardCharsets.UTF_8));
    }
}
