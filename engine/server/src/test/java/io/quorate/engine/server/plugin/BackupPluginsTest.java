package io.quorate.engine.server.plugin;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.TestPluginBuilder;
import io.quorate.spi.backup.BackupStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

class BackupPluginsTest {
    private final PluginRegistry registry = PluginRegistry.load(Optional.empty());

    @Test
    void opensStoreByScheme(@TempDir Path directory) throws IOException {
        var settings = Map.of("file", Map.of("min-free-bytes", "0"));
        try (BackupStore store =
                BackupPlugins.openStore(registry, "FILE://" + directory, settings)) {
            store.put("object", new byte[1]);
        }
        assertTrue(Files.exists(directory.resolve("object")));
    }

    @ParameterizedTest
    @CsvSource({
        "/var/backups, must start with a scheme",
        "file:backups, must start with a scheme",
        "file://var/backups, has a host or a relative path",
        "file:///a b, percent-encode",
        "s3://bucket, etcd plugins install",
        "gs://bucket, Found: file",
        "s3://id:hunter2@bucket, must not contain credentials",
        "s3://id:hunter2/x@my_bucket, must not contain credentials",
        "s3://bucket?secret=hunter2, must not contain credentials",
        "s3://id:hunter2 @bucket, is malformed"
    })
    void invalidUrlIsExplainedWithoutItsSecrets(String url, String expected) {
        assertRejected(expected, url, Map.of());
    }

    @Test
    void unknownSettingsAreRejected() {
        assertRejected("min-free-bytes", "file:///a", Map.of("file", Map.of("min-free", "0")));
        assertRejected("file.KEY=VALUE", "file:///a", Map.of("s3", Map.of("region", "x")));
    }

    @Test
    void decoratorWithoutBackupSupportIsRefused(@TempDir Path directory) throws IOException {
        TestPluginBuilder.storageDecorator().install(directory, "acme");
        PluginRegistry plugins = PluginRegistry.load(Optional.of(directory));
        ConfigException e =
                assertThrows(
                        ConfigException.class,
                        () -> BackupPlugins.decorator(plugins, "acme", Map.of()));
        assertTrue(e.getMessage().contains("does not support backups"), e::toString);
    }

    private void assertRejected(
            String expected, String url, Map<String, Map<String, String>> settings) {
        ConfigException e =
                assertThrows(
                        ConfigException.class,
                        () -> BackupPlugins.openStore(registry, url, settings));
        assertTrue(e.getMessage().contains(expected), e::toString);
        assertFalse((e + " " + e.getCause()).contains("hunter2"), e::toString);
    }
}
