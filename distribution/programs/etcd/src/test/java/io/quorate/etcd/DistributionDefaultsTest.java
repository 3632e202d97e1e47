package io.quorate.etcd;

import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.PluginSettings.ADMISSION_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.LISTEN_EXTENSION_URLS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.system.DistributionConfig;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.etcd.logging.FormattedLog;
import io.quorate.server.config.CommandLine;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Tests the precedence of user configuration over distribution defaults. */
class DistributionDefaultsTest {
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final FormattedLog log = new FormattedLog();
    private final Map<String, String> environment = new HashMap<>();
    @TempDir Path home;

    @Test
    void flagEnvironmentVariableAndConfigFileOverrideDefault() throws Exception {
        writeDistributionConfig("--name=vendor");
        assertEquals("vendor", buildConfig().get(NAME));
        assertEquals("flag", buildConfig("--name=flag").get(NAME));
        environment.put("ETCD_NAME", "variable");
        assertEquals("variable", buildConfig().get(NAME));
        Path file = Files.writeString(home.resolve("etcd.yml"), "snapshot-count: 5");
        assertEquals("vendor", buildConfig("--config-file=" + file).get(NAME));
        Files.writeString(file, "name: file");
        assertEquals("file", buildConfig("--config-file=" + file).get(NAME));
    }

    @Test
    void settingsAreOverriddenIndividuallyAndDroppedWithTheirPlugin() throws Exception {
        writeDistributionConfig(
                "--storage-setting=rocks.a=1",
                "--storage-setting=rocks.b=2",
                "--storage-state=rocks");
        assertEquals(
                Map.of("rocks", Map.of("a", "1", "b", "3")),
                buildConfig("--storage-setting=rocks.b=3").storage().settings());
        assertEquals(Map.of(), buildConfig("--storage-state=file").storage().settings());
    }

    @ParameterizedTest
    @ValueSource(strings = {",rocks.b", ", rocks.b", ";rocks.b", " file.log.b", ",x.y=1,rocks.b"})
    void joinedSettingsOfSelectedPluginsAreRejected(String second) throws IOException {
        writeDistributionConfig("--storage-state=rocks");
        environment.put("ETCD_STORAGE_SETTING", "rocks.a=hunter2" + second + "=hunter2");

        assertEquals(1, launcher().run(List.of("--data-dir=" + home)));

        assertTrue(
                log.containsLine("--storage-setting takes one setting", ".b follows"), log::text);
        assertFalse(log.text().contains("hunter2"), log::text);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"ou=a,dc=b", "linger.ms=1,batch.size=2", "a && rocks.b==2", "rocks.b=2"})
    void settingMayContainOtherAssignments(String value) throws Exception {
        writeDistributionConfig("--storage-state=rocks");
        assertEquals(
                Map.of("rocks", Map.of("a", value)),
                buildConfig("--storage-setting=rocks.a=" + value).storage().settings());
    }

    @Test
    void recordedPluginsOverrideDefaultsButNotFlags() throws Exception {
        writeDistributionConfig(
                "--data-dir=" + home, "--storage-state=rocks", "--storage-setting=rocks.a=1");
        var recorded = new MemberDescriptor("xodus", "file", "http2");
        recorded.write(Files.createDirectory(home.resolve("member")));
        assertEquals(recorded, MemberDescriptor.of(buildConfig()));
        assertEquals(Map.of(), buildConfig().storage().settings());
        environment.put("ETCD_TRANSPORT", "tcp");
        assertEquals(
                new MemberDescriptor("file", "file", "tcp"),
                MemberDescriptor.of(buildConfig("--storage-log=file")));
    }

    @Test
    void defaultDecoratorIsNotDroppedForExistingData() throws Exception {
        writeDistributionConfig(
                "--data-dir=" + home, "--storage-decorator=vault", "--storage-setting=vault.a=1");
        assertEquals("vault", buildConfig().storage().decorator());
        assertEquals(Map.of("vault", Map.of("a", "1")), buildConfig().storage().settings());
        Path memberDir = Files.createDirectory(home.resolve("member"));
        for (String name : new String[] {"file", "other+file"}) {
            var recorded = new MemberDescriptor(name, name, "tcp");
            recorded.write(memberDir);
            assertTrue(launcher().configure(List.of(), CommandLine.parse(List.of())).isEmpty());
            assertTrue(log.containsLine("--storage-decorator=vault to convert"), log::text);
            assertEquals(Map.of(), buildConfig("--storage-decorator=none").storage().settings());
        }
        new MemberDescriptor("vault+file", "vault+file", "tcp").write(memberDir);
        assertEquals("vault", buildConfig().storage().decorator());
    }

    @Test
    void emptyFlagsTurnOffDefaultPluginsWithTheirSettingsAndListener() throws Exception {
        writeDistributionConfig(
                "--listen-extension-urls=http://localhost:2390",
                "--service-plugin=notes",
                "--service-setting=notes.a=1",
                "--admission-plugin=protect",
                "--admission-setting=protect.a=1",
                "--authentication-plugin=ldap",
                "--authentication-setting=ldap.a=1");
        assertEquals(1, buildConfig().get(LISTEN_EXTENSION_URLS).size());

        ServerConfig config =
                buildConfig(
                        "--service-plugin=",
                        "--admission-plugin=",
                        "--authentication-plugin=",
                        "--transport=rafthttp");
        assertEquals(List.of(), config.get(LISTEN_EXTENSION_URLS));
        assertEquals(List.of(), config.get(ADMISSION_PLUGIN));
    }

    @Test
    void userDiscoveryMethodOverridesDefault() throws Exception {
        writeDistributionConfig("--discovery-endpoints=http://a:1", "--discovery-token=t");
        assertEquals("token", buildConfig().discovery().plugin());
        assertEquals("token", buildConfig("--discovery-endpoints=http://b:1").discovery().plugin());
        assertEquals(
                "static", buildConfig("--initial-cluster=default=http://b:1").discovery().plugin());
        assertEquals("acme", buildConfig("--discovery-plugin=acme").discovery().plugin());
    }

    @Test
    void versionShowsProductAndHelpShowsDefaults() throws IOException {
        writeDistributionConfig("Product: Acme 2.0", "--storage-state=rocks");
        assertEquals(0, launcher().run(List.of("--version")));
        assertEquals(VersionText.standardVersionLines() + "Product: Acme 2.0\n", output.toString());
        assertEquals(0, launcher().run(List.of("--help")));
        assertTrue(output.toString().contains("  --storage-state 'rocks'\n"));
    }

    @ParameterizedTest
    @CsvSource({
        "--storage-stat=rocks, not defined: -storage-stat",
        "--snapshot-count=many, invalid value",
        "--config-file=a, cannot have a default",
        "storage-state: rocks, expected --flag=value"
    })
    void invalidDefaultFailsTheCommand(String line, String expectedMessage) throws IOException {
        writeDistributionConfig(line);
        assertEquals(1, launcher().run(List.of("--version")));
        assertTrue(output.toString().contains(expectedMessage), output::toString);
    }

    private void writeDistributionConfig(String... lines) throws IOException {
        Files.createDirectory(home.resolve("lib"));
        Files.write(home.resolve(DistributionConfig.FILE), List.of(lines));
    }

    private ServerConfig buildConfig(String... arguments) throws Exception {
        return launcher()
                .configure(List.of(arguments), CommandLine.parse(List.of(arguments)))
                .orElseThrow(() -> new AssertionError(log));
    }

    private Launcher launcher() {
        PrintStream stream = new PrintStream(output, true);
        return new Launcher(environment, Optional.of(home), log.log(), stream, stream);
    }
}
