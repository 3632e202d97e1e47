package io.quorate.engine.server;

import static io.quorate.engine.settings.FeatureSettings.CORRUPT_CHECK_TIME;
import static io.quorate.engine.settings.MemberSettings.FEATURE_GATES;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.GoDurations;
import io.quorate.engine.node.maintenance.CorruptCheck;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.offline.OfflineState;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Tests the detection of a member whose data has diverged from the others'. */
@Tag("ci")
final class CorruptMemberIT extends ClusterTestBase {
    @Test
    @Tag("PE-03")
    @Tag("SE-66")
    @Tag("FL-29")
    @Tag("FL-100")
    void initialCorruptCheckPreventsDivergedMemberFromStarting() throws Exception {
        List<LiveMember> servers = bootstrap("a", "b", "c");
        put(servers.get(0), "key", "value");
        long corruptId = servers.get(2).id();
        get(servers.get(2), "key");
        servers.get(2).close();
        corruptValue(directory.resolve("c"));
        StorageException.CorruptionException thrown =
                assertThrows(
                        StorageException.CorruptionException.class,
                        () ->
                                start(
                                        withCorruptCheck(
                                                config("c", "c", false),
                                                new CorruptCheck(
                                                        true, Duration.ZERO, Duration.ZERO))));
        assertTrue(
                thrown.getMessage()
                        .startsWith(
                                Long.toHexString(corruptId)
                                        + " found data inconsistency with peers"),
                thrown.getMessage());
    }

    /** The leader periodically compares the hashes of all members. */
    @Test
    @Tag("PE-03")
    @Tag("SE-65")
    @Tag("FL-92")
    void periodicCheckRaisesAlarmForDivergedMember() throws Exception {
        for (String name : List.of("a", "b", "c")) reservePeerUrl(name);
        List<LiveMember> servers = new ArrayList<>();
        CorruptCheck frequentCheck = new CorruptCheck(false, Duration.ofMillis(200), Duration.ZERO);
        for (String name : List.of("a", "b", "c")) {
            servers.add(start(withCorruptCheck(config(name, name, false), frequentCheck)));
        }
        for (LiveMember server : servers) server.awaitReady();
        put(servers.get(0), "key", "value");
        get(servers.get(2), "key");
        long corruptId = servers.get(2).id();
        servers.get(2).close();
        corruptValue(directory.resolve("c"));
        start(withCorruptCheck(config("c", "c", false), frequentCheck));
        Alarm corruptAlarm = new Alarm(corruptId, Alarm.CORRUPT);
        Wait.until(() -> servers.get(0).node().state().alarms().contains(corruptAlarm));
        assertEquals(Set.of(corruptAlarm), Set.copyOf(servers.get(0).node().state().alarms()));
    }

    /** Modifies a value in the state of a stopped member. */
    private static void corruptValue(Path dataDir) throws IOException {
        try (OfflineState offlineState =
                OfflineState.open(dataDir, Optional.empty(), Map.of(), Duration.ofSeconds(5))) {
            StateStore store = offlineState.store();
            WriteBatch batch = new WriteBatch();
            try (ReadView view = store.view();
                    Cursor cursor = view.cursor(Keyspaces.KEY, null, null, false)) {
                assertTrue(cursor.next());
                byte[] record = cursor.value().clone();
                // Find the value by searching, because it is not always the last field of the
                // record.
                record[new String(record, StandardCharsets.ISO_8859_1).indexOf("value")] = 'V';
                batch.put(Keyspaces.KEY, cursor.key(), record);
            }
            store.commit(batch, store.applied(), StateStore.Durability.SYNC).join();
        }
    }

    static ServerConfig withCorruptCheck(ServerConfig config, CorruptCheck check) {
        return config.with(FEATURE_GATES, "InitialCorruptCheck=" + check.initial())
                .with(CORRUPT_CHECK_TIME, GoDurations.format(check.period()));
    }
}
