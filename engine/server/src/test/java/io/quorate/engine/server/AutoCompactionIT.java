package io.quorate.engine.server;

import static io.quorate.engine.settings.ClusteringSettings.AUTO_COMPACTION_RETENTION;

import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the setting starts a compactor. {@code AutoCompactorTest} tests the schedules. */
@Tag("ci")
final class AutoCompactionIT extends ClusterTestBase {
    @Test
    @Tag("SE-60")
    void historyOlderThanRetentionIsCompacted() throws Exception {
        reservePeerUrl("a");
        LiveMember server =
                start(config("a", "a", false).with(AUTO_COMPACTION_RETENTION, "100ms"))
                        .awaitReady();
        put(server, "key", "1");
        put(server, "key", "2");
        Wait.until(() -> server.node().state().kv().compactRevision() >= 3);
    }
}
