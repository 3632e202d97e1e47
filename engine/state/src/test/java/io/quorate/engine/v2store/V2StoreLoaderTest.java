package io.quorate.engine.v2store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

class V2StoreLoaderTest {
    @Test
    void rejectsNodeBelowFile() {
        var loader = new V2StoreLoader();
        loader.add("/1/a", new V2Node.File("", 0, 1, 1));
        assertThrows(
                IllegalArgumentException.class,
                () -> loader.add("/1/a/b", new V2Node.File("", 0, 2, 2)));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3, 1500})
    void skippedIndexIsStoredAndEndsEarlierWatches(int writes) {
        var records = new InMemoryRecords();
        var store = new V2Store();
        var set = new V2Command.Set("/1/a", "v", false, 0, false, 0);
        for (int i = 0; i < writes; i++) store.apply(set, records);
        long index = 3_000_000_000_123L;
        store.skipTo(index, records);
        store.skipTo(index - 1, records);

        for (V2Store each : List.of(store, new V2Store(records.loader()))) {
            assertEquals(new V2StoreHash(index, store.hash().hash()), each.hash());
            var lost = (V2Result.Rejection) each.watch("/1/a", false, false, writes + 5, () -> {});
            assertEquals(V2StoreError.HISTORY_CLEARED, lost.error());
        }
        store.apply(set, records);
        assertEquals(index + 1, new V2Store(records.loader()).index());
    }

    @Test
    void rejectsFileAboveNode() {
        var loader = new V2StoreLoader();
        loader.add("/1/a/b", new V2Node.File("", 0, 2, 2));
        assertThrows(
                IllegalArgumentException.class,
                () -> loader.add("/1/a", new V2Node.File("", 0, 1, 1)));
    }
}
