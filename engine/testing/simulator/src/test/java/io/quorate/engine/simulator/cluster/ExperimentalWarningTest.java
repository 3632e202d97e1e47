package io.quorate.engine.simulator.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.simulator.cluster.SimulatedVolume.Image;
import io.quorate.engine.simulator.scenario.Scenario;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;

/** Tests that each process warns once of each experimental feature of automatic membership. */
@Isolated("captures the log")
class ExperimentalWarningTest extends ScriptedClusterTest {
    private final Logger logger = Logger.getLogger("io.quorate.engine.node");
    private final List<Object> features = new ArrayList<>();

    @BeforeEach
    void formCluster() {
        logger.setLevel(Level.WARNING);
        logger.setFilter(record -> {
            if (record.getMessage().startsWith("using an experimental feature")) {
                features.add(((Map<?, ?>) record.getParameters()[0]).get("feature"));
            }
            return false;
        });
        do {
            cluster = new SimulatedCluster(Scenario.AUTOMATION, ++seed);
        } while (cluster.deployment().desired().size() != 3);
        System.out.println("seed " + seed);
        cluster.crashInjector().stop();
        cluster.network().stopFaults();
        cluster.deployment().formWithoutFaults();
        assertEquals(List.of(), features);
    }

    @AfterEach
    void restoreLogger() {
        logger.setLevel(null);
        logger.setFilter(null);
    }

    @Test
    void eachMemberWarnsOnceOfARestore() {
        cluster.deployment().requestRestore();
        run(30_000);
        assertEquals(Collections.nCopies(3, "automatic restore"), features);
    }

    @Test
    void onlyTheMemberOnACopyWarnsOfIt() {
        List<ManagedHost> hosts = cluster.deployment().hosts().subList(0, 3);
        hosts.forEach(ManagedHost::crash);
        SimulatedVolume volume = hosts.getFirst().volume();
        volume.mount(new Image(volume.data(), volume.joinState(), true));
        hosts.forEach(ManagedHost::start);
        run(30_000);
        assertEquals(List.of("copied or rolled-back volume"), features);
    }
}
