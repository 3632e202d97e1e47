package io.quorate.engine.server.plugin;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.spi.witness.WitnessStore;
import io.quorate.testing.CapturedLog;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class WitnessPluginsTest {
    private final PluginRegistry registry = PluginRegistry.load(Optional.empty());

    @Test
    void opensStoreByScheme(@TempDir Path directory) throws IOException {
        try (WitnessStore store =
                WitnessPlugins.openStore(registry, "FILE://" + directory, Map.of(), List.of())) {
            assertTrue(store.compareAndSet("record", null, "value").isPresent());
        }
        assertTrue(Files.exists(directory.resolve("record.1")));
    }

    @Test
    void warnsThatTheWitnessIsExperimental(@TempDir Path directory) throws IOException {
        try (var log = new CapturedLog("io.quorate.engine")) {
            WitnessPlugins.openStore(registry, "file://" + directory, Map.of(), List.of()).close();
            assertTrue(log.contains("using an experimental feature"));
            assertTrue(log.contains("feature=witness"));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "/mnt/witness, like --witness-url=file:///",
        "file://nas/witness, mount the share",
        "file:///a b, the witness URL is malformed",
        "file:///var/lib/etcd/witness, the witness URL file:///var/lib/etcd/witness is inside the member's data",
        "s3://bucket, etcd plugins install",
        "fiel:///a, did you mean \"file\"",
        "s3://id:hunter2@bucket, configure the store with --witness-setting"
    })
    void invalidUrlIsExplainedWithoutItsSecrets(String url, String expected) {
        assertRejected(expected, url, Map.of());
    }

    @Test
    void unknownSettingsAreRejected() {
        assertRejected("witness store file", "file:///a", Map.of("file", Map.of("mode", "0")));
        assertRejected(
                "--witness-setting configures \"s3\", but the witness URL selects \"file\"; write --witness-setting=file.KEY=VALUE",
                "file:///a",
                Map.of("s3", Map.of("region", "x")));
    }

    private void assertRejected(
            String expected, String url, Map<String, Map<String, String>> settings) {
        ConfigException e =
                assertThrows(
                        ConfigException.class,
                        () ->
                                WitnessPlugins.openStore(
                                        registry,
                                        url,
                                        settings,
                                        List.of(Path.of("/var/lib/etcd"))));
        assertTrue(e.getMessage().contains(expected), e::toString);
        String text = (e + " " + e.getCause()).replace("quorate-backends-backup-s3", "");
        assertFalse(text.matches("(?s).*(hunter2|backup).*"), e::toString);
    }
}
