package io.quorate.packager;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.system.DistributionConfig.Default;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

class DefaultPluginsTest {
    private static final String PLUGINS =
            """
            file          storage (log, state)    1.0    a log and a state store
            rocks         storage (state)         1.0    no log
            encryption    storage decorator       1.0    encrypts
            registry      service                 1.0    resolves
            schema        admission               1.0    validates
            """;

    @Test
    void pluginsOfTheRightKindAreAccepted() {
        DefaultPlugins.check(
                "--storage-log 'file' --storage-state 'rocks' --storage-decorator 'encryption'"
                        + " --service-plugin 'registry' --admission-plugin 'schema' --audit-plugin ''",
                PLUGINS,
                true);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--storage-log 'rocks'",
                "--storage-state 'encryption'",
                "--storage-decorator 'file'",
                "--authentication-plugin 'schema'",
                "--admission-plugin 'schema,registry'",
                "--transport 'missing'"
            })
    void pluginOfAnotherKindIsRejected(String help) {
        assertThrows(PackagingException.class, () -> DefaultPlugins.check(help, PLUGINS, true));
    }

    @ParameterizedTest
    @CsvSource({
        "storage, rocks.a=1",
        "storage, encryption.a=1",
        "admission, schema.a=1",
        "audit, ''"
    })
    void settingOfAnInstalledPluginIsAccepted(String kind, String setting) {
        DefaultPlugins.checkSettings(List.of(new Default(kind + "-setting", setting)), PLUGINS);
    }

    @ParameterizedTest
    @CsvSource({"storage, roks.a=1", "admission, registry.a=1", "backup, s3.a=1"})
    void settingOfAnotherPluginIsRejected(String kind, String setting) {
        var defaults = List.of(new Default(kind + "-setting", setting));
        assertThrows(
                PackagingException.class, () -> DefaultPlugins.checkSettings(defaults, PLUGINS));
    }

    @Test
    void servicePluginNeedsTheHost() {
        DefaultPlugins.check("--service-plugin ''", PLUGINS, false);
        var error =
                assertThrows(
                        PackagingException.class,
                        () -> DefaultPlugins.check("--service-plugin 'registry'", PLUGINS, false));
        assertTrue(error.getMessage().contains("engine/service-host"), error.getMessage());
    }
}
