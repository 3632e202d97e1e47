package io.quorate.spi.discovery.tck;

import io.quorate.spi.discovery.DiscoveryProvider;

import java.util.List;
import java.util.Map;

/** Verifies that a correct plugin passes the TCK. */
class InMemoryDiscoveryProviderTest extends DiscoveryContract {
    @Override
    protected DiscoveryProvider provider() {
        return new InMemoryDiscoveryProvider();
    }

    @Override
    protected Map<String, String> prepareCluster(Map<String, List<String>> members) {
        return InMemoryDiscoveryProvider.createCluster(members.size());
    }
}
