package io.quorate.engine.server;

import static io.quorate.engine.settings.FeatureSettings.FORCE_NEW_CLUSTER;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.config.ServerConfig;

import org.junit.jupiter.api.Test;

/** Tests that {@code --force-new-cluster} removes no member if it was left in the configuration. */
class LeftoverForceFlagIT extends ClusterTestBase {
    @Test
    void flagIsRefusedOnceTheClusterHasGrownAndWorksAfterAStartWithoutIt() throws Exception {
        bootstrap("a").getFirst().close();
        ServerConfig plain = config("a", "a", false);
        ServerConfig forced = plain.with(FORCE_NEW_CLUSTER, true);
        long raised;
        // The data of a single member may be an older copy too.
        try (LiveMember first = start(forced).awaitReady()) {
            raised = first.node().state().revision();
            assertTrue(raised > 1_000_000_000);
        }
        LiveMember alone = start(forced).awaitReady();
        assertEquals(raised, alone.node().state().revision());
        addLearner(alone, reservePeerUrl("b").toString());
        alone.close();

        assertRefused(forced);
        assertRefused(forced);
        try (LiveMember member = start(plain).awaitReady()) {
            assertEquals(2, members(member).size());
        }
        assertEquals(1, members(start(forced).awaitReady()).size());
    }

    @Test
    void flagFromTheFirstStartIsRefused() throws Exception {
        reservePeerUrl("a");
        reservePeerUrl("b");
        ServerConfig forced = config("a", "a", false).with(FORCE_NEW_CLUSTER, true);
        LiveMember a = start(forced);
        start(config("b", "b", false)).awaitReady();
        a.awaitReady().close();

        assertRefused(forced);
    }

    private void assertRefused(ServerConfig config) {
        String message = assertThrows(ConfigException.class, () -> start(config)).getMessage();
        assertTrue(message.contains("--force-new-cluster is still set"), message);
    }
}
