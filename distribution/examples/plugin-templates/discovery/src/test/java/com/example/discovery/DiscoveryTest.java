package com.example.discovery;

import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.tck.DiscoveryContract;
import io.quorate.spi.plugin.tck.PackagedPlugin;

import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

class DiscoveryTest extends DiscoveryContract {
    @TempDir Path directory;

    @Override
    protected DiscoveryProvider provider() {
        return PackagedPlugin.load(Path.of("target/plugin"), DiscoveryProvider.class);
    }

    @Override
    protected Map<String, String> prepareCluster(Map<String, List<String>> members) {
        return Map.of("path", directory.toString(), "size", Integer.toString(members.size()));
    }
}
