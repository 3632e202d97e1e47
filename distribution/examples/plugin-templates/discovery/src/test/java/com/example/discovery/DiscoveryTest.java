package com.example.discovery;

import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.tck.DiscoveryContract;
import io.quorate.spi.plugin.tck.PackagedPlugin;

import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

class DiscoveryTest extends DiscoveryContract {
    @TempDir Path directory;
    @TempDir Path unreachable;

    @Override
    protected DiscoveryProvider provider() {
        return PackagedPlugin.load(Path.of("target/plugin"), DiscoveryProvider.class);
    }

    @Override
    protected Map<String, String> prepareCluster(Map<String, List<String>> members) {
        return Map.of("path", directory.toString(), "size", Integer.toString(members.size()));
    }

    @Override
    protected boolean startOutage() throws IOException {
        Files.move(directory, unreachable.resolve("registry"));
        return true;
    }
}
