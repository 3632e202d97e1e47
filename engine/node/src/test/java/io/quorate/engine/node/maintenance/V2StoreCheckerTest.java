package io.quorate.engine.node.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2RecordSink;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreHash;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Member 1 compares its v2 store with those of members 2 and 3. */
class V2StoreCheckerTest {
    private final V2Store localStore = new V2Store();
    private final Map<Long, V2Store> peerStores =
            new TreeMap<>(Map.of(2L, new V2Store(), 3L, new V2Store()));
    private final V2StoreChecker checker =
            new V2StoreChecker(1, localStore, this::peerHashes, () -> {});

    private Map<Long, V2StoreHash> peerHashes(long index) {
        Map<Long, V2StoreHash> hashes = new TreeMap<>();
        peerStores.forEach((id, store) -> {
            if (index == 0) {
                hashes.put(id, store.hash());
            } else {
                store.hash(index).ifPresent(hash -> hashes.put(id, new V2StoreHash(index, hash)));
            }
        });
        return hashes;
    }

    private static void set(V2Store store, String path, String value) {
        store.apply(new V2Command.Set(path, value, false, 0, false, 0), V2RecordSink.DISCARD);
    }

    private void setOnAllMembers(String path, String value) {
        set(localStore, path, value);
        peerStores.values().forEach(store -> set(store, path, value));
    }

    @Test
    void comparesMembersAtDifferentIndexes() {
        setOnAllMembers("/1/a", "1");
        set(localStore, "/1/a", "2");
        set(peerStores.get(2L), "/1/a", "2");
        set(localStore, "/1/a", "3");
        assertEquals(List.of(), checker.findMismatches());
        set(peerStores.get(3L), "/1/a", "other");
        assertEquals(List.of(3L), checker.findMismatches());
    }

    @Test
    void reportsLocalMemberIfMostPeersDiffer() {
        setOnAllMembers("/1/a", "1");
        set(localStore, "/1/b", "x");
        peerStores.values().forEach(store -> set(store, "/1/b", "y"));
        assertEquals(List.of(1L), checker.findMismatches());
    }

    @Test
    void startupCheckComparesAtLocalIndex() {
        setOnAllMembers("/1/a", "1");
        peerStores.values().forEach(store -> set(store, "/1/a", "2"));
        assertEquals(List.of(), checker.findMismatchesAtStartup());
        set(localStore, "/1/a", "other");
        assertEquals(List.of(2L, 3L), checker.findMismatchesAtStartup());
    }
}
