package io.quorate.engine.formats.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Path;
import io.quorate.engine.v2store.V2RecordSink;
import io.quorate.engine.v2store.V2Store;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;

/** The Raft thread encodes the v2 store, so a stack overflow there would stop the leader. */
final class V2StoreDepthTest {
    @Test
    void deepestTreeRoundTripsOnSmallStack() throws Exception {
        V2Store store = new V2Store();
        String deepestPath = V2Store.KEYS_ROOT + "/n".repeat(V2Path.MAX_KEY_SEGMENTS);
        for (String path : new String[] {deepestPath, "/1/a", "/1/n/a", "/1/n/z", "/1/z/z"}) {
            store.apply(new V2Command.Set(path, "v", false, 0, false, 1), V2RecordSink.DISCARD);
        }
        var roundTrip =
                new FutureTask<>(() -> {
                    var json = new ByteArrayOutputStream();
                    new V2StoreSnapshot(store, new TreeMap<>()).writeJson(json);
                    return V2StoreSnapshot.parse(json.toByteArray());
                });

        Thread.ofPlatform().stackSize(160 << 10).start(roundTrip);

        assertEquals(store.hash(), roundTrip.get().store().hash());
    }
}
