package com.example.discovery;

import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.tck.DiscoveryContract;

import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

class DiscoveryTest extends DiscoveryContract {
    @TempDir Path directory;

    @Override
    protected DiscoveryProvider provider() {
        return new DirectoryDiscovery();
    }

    @Override
    protected Map<String, String> prepareCluster(Map<String, List<String>> members) {
        return Map.of("path", directory.toString(), "size", Integer.toString(members.size()));
    }
}
