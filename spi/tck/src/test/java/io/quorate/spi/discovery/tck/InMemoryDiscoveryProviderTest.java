package io.quorate.spi.discovery.tck;

import io.quorate.spi.discovery.DiscoveryProvider;

import org.junit.jupiter.api.Tag;

import java.util.List;
import java.util.Map;

/** Verifies that a correct plugin passes the TCK. */
@Tag("ci")
class InMemoryDiscoveryProviderTest extends DiscoveryContract {
    @Override
    protected DiscoveryProvider provider() {
        return new InMemoryDiscoveryProvider();
    }

    @Override
    protected Map<String, String> prepareCluster(Map<String, List<String>> members) {
        return InMemoryDiscoveryProvider.createCluster(members.size());
    }

    @Override
    protected boolean startOutage() {
        InMemoryDiscoveryProvider.loseClusters();
        return true;
    }
}
