package io.quorate.discovery.fixed;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.discovery.tck.DiscoveryContract;
import io.quorate.spi.discovery.tck.TestDiscoveryEnv;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

class StaticDiscoveryTest extends DiscoveryContract {
    @Override
    protected DiscoveryProvider provider() {
        return new StaticDiscoveryProvider();
    }

    @Override
    protected Map<String, String> prepareCluster(Map<String, List<String>> members) {
        return Map.of(
                "initial-cluster", new InitialCluster(new TreeMap<>(members), "t").toString());
    }

    @Test
    void usesConfiguredClusterToken() {
        assertEquals(
                "etcd-cluster", provider().discover(envWithInitialCluster("a=http://a:1")).token());
    }

    @Test
    void emptyListIsRejectedWithExample() {
        DiscoveryException error =
                assertThrows(
                        DiscoveryException.class,
                        () -> provider().discover(envWithInitialCluster("")));
        assertEquals(
                "the initial cluster is empty; list all members in --initial-cluster, such as"
                        + " a=http://a:1",
                error.getMessage());
    }

    private TestDiscoveryEnv envWithInitialCluster(String members) {
        return TestDiscoveryEnv.of(
                "a", List.of("http://a:1"), provider(), Map.of("initial-cluster", members));
    }
}
