package io.quorate.etcd.config;

import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_ENDPOINTS;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_INSECURE_TRANSPORT;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_TOKEN;
import static io.quorate.engine.settings.ClusteringSettings.PRE_VOTE;
import static io.quorate.engine.settings.MemberSettings.GRPC_KEEPALIVE_INTERVAL;
import static io.quorate.engine.settings.MemberSettings.HEARTBEAT_INTERVAL;
import static io.quorate.engine.settings.MemberSettings.INITIAL_ELECTION_TICK_ADVANCE;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.MemberSettings.QUOTA_BACKEND_BYTES;
import static io.quorate.engine.settings.MemberSettings.SNAPSHOT_COUNT;
import static io.quorate.engine.settings.MemberSettings.SOCKET_REUSE_PORT;
import static io.quorate.engine.settings.MemberSettings.WAL_DIR;
import static io.quorate.engine.settings.ObservabilitySettings.LOG_OUTPUTS;
import static io.quorate.engine.settings.PluginSettings.STORAGE_SETTING;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT_SETTING;
import static io.quorate.engine.settings.SecuritySettings.CERT_FILE;
import static io.quorate.engine.settings.SecuritySettings.CLIENT_CERT_AUTH;
import static io.quorate.engine.settings.SecuritySettings.PEER_CERT_ALLOWED_CN;
import static io.quorate.engine.settings.SecuritySettings.PEER_CERT_FILE;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.settings.BackupSettings;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.SecuritySettings;
import io.quorate.etcd.logging.FormattedLog;
import io.quorate.server.config.ConfigFile;
import io.quorate.server.config.ServerConfigFactory;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

class ConfigFileTest {
    private final FormattedLog log = new FormattedLog();
    @TempDir Path directory;

    @Test
    @Tag("CF-01")
    @Tag("CF-03")
    @Tag("CF-04")
    @Tag("SD-54")
    void keysAreFlagNames() throws IOException {
        Configuration values =
                read(
                        """
                        name: a
                        listen-client-urls: http://127.0.0.1:1,http://127.0.0.1:2
                        heartbeat-interval: 50
                        pre-vote: no
                        grpc-keepalive-interval: 5000000000
                        log-outputs: [stderr, /tmp/x]
                        wal-dir:
                        """);
        assertEquals("a", values.text(NAME));
        assertEquals("http://127.0.0.1:1,http://127.0.0.1:2", values.text(LISTEN_CLIENT_URLS));
        assertEquals(Duration.ofMillis(50), values.get(HEARTBEAT_INTERVAL));
        assertFalse(values.get(PRE_VOTE));
        assertEquals(Duration.ofSeconds(5), values.get(GRPC_KEEPALIVE_INTERVAL));
        assertEquals(List.of("stderr", "/tmp/x"), values.get(LOG_OUTPUTS));
        assertFalse(values.isSet(WAL_DIR));
    }

    /** Each case was compared with etcd 3.7.3. */
    @ParameterizedTest
    @CsvSource({
        "8e9, 8000000000",
        "100.0, 100",
        "+5000, 5000",
        "0x1000, 4096",
        "1_000, 1000",
        "010, 8",
        "1E+3, 1000"
    })
    @Tag("CF-01")
    void parsesYamlNumberForms(String input, long expected) throws IOException {
        assertEquals(expected, read("quota-backend-bytes: " + input).get(QUOTA_BACKEND_BYTES));
    }

    /** Each case was compared with etcd 3.7.3. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    name: own;<<: {name: merged}             | merged
                    <<: {name: merged};name: own             | own
                    <<: [{name: first}, {name: second}]      | first
                    "<<": {name: quoted}                     | default
                    name: one;---;name: two                  | one
                    """)
    void resolvesMergeKeysAndReadsTheFirstDocument(String lines, String name) throws IOException {
        assertEquals(name, read(lines.replace(';', '\n')).text(NAME));
    }

    @Test
    void mergedSecuritySettingsApply() throws IOException {
        Configuration values =
                read(
                        """
                        x-ca: &ca {trusted-ca-file: ca.crt}
                        x-mutual: &mutual {<<: *ca, client-cert-auth: true}
                        client-transport-security: {<<: *mutual, cert-file: server.crt}
                        """);
        assertTrue(values.get(SecuritySettings.CLIENT_CERT_AUTH));
        assertEquals("ca.crt", values.text(SecuritySettings.TRUSTED_CA_FILE));
    }

    @ParameterizedTest
    @CsvSource({"'<<: 1', map merge requires map", "'<<: &a {<<: *a}', merges itself"})
    void invalidMergeIsRejected(String yaml, String message) {
        assertTrue(readExpectingError(yaml).contains(message));
    }

    @Test
    void readsUtf16WithAByteOrderMark() throws IOException {
        Path file = directory.resolve("etcd.conf.yml");
        java.nio.file.Files.writeString(file, "name: a", StandardCharsets.UTF_16);
        assertEquals("a", ConfigFile.read(file, log.log()).text(NAME));
    }

    @ParameterizedTest
    @CsvSource({
        "True, true", "TRUE, true", "y, true", "Yes, true", "ON, true",
        "False, false", "FALSE, false", "N, false", "no, false", "Off, false"
    })
    @Tag("CF-01")
    void parsesYamlBooleanForms(String input, boolean expected) throws IOException {
        assertEquals(expected, read("pre-vote: " + input).get(PRE_VOTE));
    }

    @ParameterizedTest
    @ValueSource(strings = {"~", "null", "Null", "NULL", ""})
    @Tag("CF-01")
    void nullValueKeepsDefault(String nullLiteral) throws IOException {
        Configuration values = read("wal-dir: " + nullLiteral + "\nsnapshot-count: " + nullLiteral);
        assertFalse(values.isSet(WAL_DIR));
        assertFalse(values.isSet(SNAPSHOT_COUNT));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "name: 1e3",
                "name: y",
                "name: True",
                "snapshot-count: '5000'",
                "pre-vote: 1",
                "pre-vote: 'true'",
                "heartbeat-interval: 2.5",
                "pre-vote: yEs"
            })
    @Tag("CF-01")
    void rejectsMismatchedTypesLikeEtcd(String line) {
        assertThrows(ConfigException.class, () -> read(line), line);
    }

    @ParameterizedTest
    @ValueSource(strings = {"168h", "'168h'", "167h60m", "604800000000000"})
    void durationHasAUnitOrIsInNanoseconds(String text) throws IOException {
        assertEquals(
                Duration.ofDays(7),
                read("backup-retention: " + text).get(BackupSettings.BACKUP_RETENTION));
    }

    @ParameterizedTest
    @ValueSource(strings = {"7d", "'168'", "168 h"})
    void durationWithoutAKnownUnitIsRejected(String text) {
        String message = readExpectingError("backup-retention: " + text);
        assertTrue(message.contains("for backup-retention: parse error"), message);
    }

    @Test
    void quotedAndTaggedScalarsAreStrings() throws IOException {
        assertEquals("1e3", read("name: '1e3'").text(NAME));
        assertEquals("123", read("name: !!str 123").text(NAME));
    }

    @Test
    void electionTickAdvanceIsEnabledByDefault() throws IOException {
        assertTrue(isElectionTickAdvanceEnabled("name: a"));
        assertFalse(isElectionTickAdvanceEnabled("initial-election-tick-advance: false"));
    }

    private boolean isElectionTickAdvanceEnabled(String yaml) throws IOException {
        return ServerConfigFactory.build(read(yaml), true, Optional.empty(), log.log())
                .get(INITIAL_ELECTION_TICK_ADVANCE);
    }

    @Test
    @Tag("CF-01")
    void acceptsJson() throws IOException {
        assertEquals("a", read("{\"name\": \"a\", \"max-txn-ops\": 5}").text(NAME));
    }

    @Test
    @Tag("CF-02")
    @Tag("CF-05")
    void readsNestedTlsDiscoveryAndSocketKeys() throws IOException {
        Configuration values =
                read(
                        """
                        client-transport-security:
                          cert-file: c.pem
                          client-cert-auth: true
                        peer-transport-security:
                          cert-file: p.pem
                          allowed-cn: [a, b]
                        discovery-config:
                          token: t
                          client:
                            endpoints: [http://d:1]
                            dial-timeout: 1000000000
                            secure:
                              insecure-transport: false
                        socket-options:
                          reuse-port: true
                        """);
        assertEquals("c.pem", values.text(CERT_FILE));
        assertTrue(values.get(CLIENT_CERT_AUTH));
        assertEquals("p.pem", values.text(PEER_CERT_FILE));
        assertEquals("a,b", values.text(PEER_CERT_ALLOWED_CN));
        assertEquals("t", values.text(DISCOVERY_TOKEN));
        assertEquals("http://d:1", values.text(DISCOVERY_ENDPOINTS));
        assertFalse(values.get(DISCOVERY_INSECURE_TRANSPORT));
        assertTrue(values.get(SOCKET_REUSE_PORT));
    }

    @Test
    void readsTransportAndItsSettings() throws IOException {
        Configuration values =
                read("transport: http2\ntransport-setting:\n  http2:\n    idle-timeout: 9s\n");
        assertEquals("http2", values.text(TRANSPORT));
        assertEquals(
                "{http2={idle-timeout=9s}}", values.get(TRANSPORT_SETTING).byPlugin().toString());
        assertTrue(values.get(STORAGE_SETTING).byPlugin().isEmpty());
    }

    @Test
    void readsPluginSettingsAsMapOfMaps() throws IOException {
        Configuration values =
                read("storage-setting:\n  file:\n    segment-bytes: 1\n    sync: x\n");
        assertEquals(
                "{file={segment-bytes=1, sync=x}}",
                values.get(STORAGE_SETTING).byPlugin().toString());
    }

    @Test
    @Tag("CF-06")
    void unknownKeyIsIgnoredAndLoggedWithSuggestion() throws IOException {
        Configuration values = read("nmae: a\ncert-file:\nvendor-extension: 1\n");
        assertTrue(values.explicitSettings().isEmpty());
        assertTrue(
                log.containsLine(
                        "\"key\":\"nmae\"", "\"nearest-known-key\":\"name\"", "\"line\":1"));
        assertTrue(
                log.containsLine(
                        "\"key\":\"cert-file\"",
                        "\"nearest-known-key\":\"client-transport-security.cert-file\""));
        assertTrue(log.containsLine("\"key\":\"vendor-extension\"", "\"nearest-known-key\":\"\""));
    }

    @Test
    void lastDuplicateKeyWins() throws IOException {
        assertEquals("b", read("name: a\nname: b\n").text(NAME));
        assertTrue(log.containsLine("duplicate key", "\"effective-line\":2"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "name: [a] | array | name | a string",
                "name: 5 | number 5 | name | a string",
                "heartbeat-interval: '\"100\"' | string 100 | heartbeat-interval | an integer",
                "heartbeat-interval: 1.5 | number 1.5 | heartbeat-interval | an integer",
                "heartbeat-interval: -1 | number -1 | heartbeat-interval | not negative",
                "pre-vote: '\"yes\"' | string yes | pre-vote | true or false",
                "grpc-keepalive-interval: 1.5 | number 1.5 | grpc-keepalive-interval | nanoseconds",
                "log-outputs: stderr | string stderr | log-outputs | a list",
                "listen-client-urls: [http://a:1] | array | listen-client-urls | with commas",
                "client-transport-security: x | string x | client-transport-security | a block",
            })
    void typeErrorNamesKeyLineAndExpectedType(
            String yaml, String foundType, String key, String expected) {
        String message = readExpectingError(yaml.replace("'", ""));
        assertTrue(
                message.contains("line 1: cannot unmarshal " + foundType + " into " + key + ","),
                message);
        assertTrue(message.contains(expected), message);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "listen-client-urls: foo | unexpected error setting up listen-client-urls: URL"
                        + " scheme must be http, https, unix, or unixs: foo; write a URL such as http://127.0.0.1:2379",
                "initial-cluster-state: zzz | unexpected clusterState \"zzz\"",
            })
    void invalidValueIsRejectedWithEtcdMessage(String yaml, String message) {
        assertEquals(message, readExpectingError(yaml));
    }

    @Test
    @Tag("CF-07")
    @Tag("SD-56")
    void environmentFileIsRejectedWithHint() {
        String message = readExpectingError("ETCD_NAME=\"x\"\nETCD_DATA_DIR=\"y\"\n");
        assertTrue(message.contains("unmarshal"), message);
        assertTrue(message.contains("EnvironmentFile"), message);
    }

    @Test
    void rejectsMalformedYamlAndMissingFile() {
        assertTrue(
                readExpectingError("\tname: x")
                        .startsWith("error converting YAML to JSON: yaml: "));
        Path missingFile = directory.resolve("missing");
        assertEquals(
                "open " + missingFile + ": no such file or directory",
                assertThrows(ConfigException.class, () -> ConfigFile.read(missingFile, log.log()))
                        .getMessage());
    }

    @Test
    void emptyFileSetsNothing() throws IOException {
        assertTrue(read("").explicitSettings().isEmpty());
        assertTrue(read("# nothing\n").explicitSettings().isEmpty());
    }

    private Configuration read(String yaml) throws IOException {
        Path file = directory.resolve("etcd.conf.yml");
        java.nio.file.Files.writeString(file, yaml);
        return ConfigFile.read(file, log.log());
    }

    private String readExpectingError(String yaml) {
        return assertThrows(ConfigException.class, () -> read(yaml)).getMessage();
    }
}
