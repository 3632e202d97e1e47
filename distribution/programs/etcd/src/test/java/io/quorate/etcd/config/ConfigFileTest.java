package io.quorate.etcd.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.http.server.ConfigException;
import io.quorate.etcd.flags.ParsedFlags;
import io.quorate.etcd.logging.CapturedLog;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

class ConfigFileTest {
    private final CapturedLog log = new CapturedLog();
    @TempDir Path directory;

    @Test
    @Tag("CF-01")
    @Tag("CF-03")
    @Tag("CF-04")
    @Tag("SD-54")
    void keysAreFlagNames() throws IOException {
        ParsedFlags values =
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
        assertEquals("a", values.string("name"));
        assertEquals("http://127.0.0.1:1,http://127.0.0.1:2", values.string("listen-client-urls"));
        assertEquals(50, values.integer("heartbeat-interval"));
        assertFalse(values.bool("pre-vote"));
        assertEquals(Duration.ofSeconds(5), values.duration("grpc-keepalive-interval"));
        assertEquals(List.of("stderr", "/tmp/x"), values.list("log-outputs"));
        assertFalse(values.isSet("wal-dir"));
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
        assertEquals(
                expected, read("quota-backend-bytes: " + input).integer("quota-backend-bytes"));
    }

    @ParameterizedTest
    @CsvSource({
        "True, true", "TRUE, true", "y, true", "Yes, true", "ON, true",
        "False, false", "FALSE, false", "N, false", "no, false", "Off, false"
    })
    @Tag("CF-01")
    void parsesYamlBooleanForms(String input, boolean expected) throws IOException {
        assertEquals(expected, read("pre-vote: " + input).bool("pre-vote"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"~", "null", "Null", "NULL", ""})
    @Tag("CF-01")
    void nullValueKeepsDefault(String nullLiteral) throws IOException {
        ParsedFlags values = read("wal-dir: " + nullLiteral + "\nsnapshot-count: " + nullLiteral);
        assertFalse(values.isSet("wal-dir"));
        assertFalse(values.isSet("snapshot-count"));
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

    @Test
    void quotedAndTaggedScalarsAreStrings() throws IOException {
        assertEquals("1e3", read("name: '1e3'").string("name"));
        assertEquals("123", read("name: !!str 123").string("name"));
    }

    @Test
    @Tag("FL-07")
    void electionTickAdvanceIsEnabledByDefault() throws IOException {
        assertTrue(isElectionTickAdvanceEnabled("name: a"));
        assertFalse(isElectionTickAdvanceEnabled("initial-election-tick-advance: false"));
    }

    private boolean isElectionTickAdvanceEnabled(String yaml) throws IOException {
        return ServerConfigFactory.build(read(yaml), true, Optional.empty(), log.log())
                .cluster()
                .electionTickAdvance();
    }

    @Test
    @Tag("CF-01")
    void acceptsJson() throws IOException {
        assertEquals("a", read("{\"name\": \"a\", \"max-txn-ops\": 5}").string("name"));
    }

    @Test
    @Tag("CF-02")
    @Tag("CF-05")
    void readsNestedTlsDiscoveryAndSocketKeys() throws IOException {
        ParsedFlags values =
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
        assertEquals("c.pem", values.string("cert-file"));
        assertTrue(values.bool("client-cert-auth"));
        assertEquals("p.pem", values.string("peer-cert-file"));
        assertEquals("a,b", values.string("peer-cert-allowed-cn"));
        assertEquals("t", values.string("discovery-token"));
        assertEquals("http://d:1", values.string("discovery-endpoints"));
        assertFalse(values.bool("discovery-insecure-transport"));
        assertTrue(values.bool("socket-reuse-port"));
    }

    @Test
    void readsTransportAndItsSettings() throws IOException {
        ParsedFlags values =
                read("transport: http2\ntransport-setting:\n  http2:\n    idle-timeout: 9s\n");
        assertEquals("http2", values.string("transport"));
        assertEquals("{http2={idle-timeout=9s}}", values.settings("transport-setting").toString());
        assertTrue(values.settings("storage-setting").isEmpty());
    }

    @Test
    void readsPluginSettingsAsMapOfMaps() throws IOException {
        ParsedFlags values = read("storage-setting:\n  file:\n    segment-bytes: 1\n    sync: x\n");
        assertEquals(
                "{file={segment-bytes=1, sync=x}}", values.settings("storage-setting").toString());
    }

    @Test
    @Tag("CF-06")
    void unknownKeyIsIgnoredAndLoggedWithSuggestion() throws IOException {
        ParsedFlags values = read("nmae: a\ncert-file: x\nvendor-extension: 1\n");
        assertTrue(values.explicitFlagNames().isEmpty());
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
        assertEquals("b", read("name: a\nname: b\n").string("name"));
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
                "grpc-keepalive-interval: 5s | string 5s | grpc-keepalive-interval | nanoseconds",
                "log-outputs: stderr | string stderr | log-outputs | a list",
                "listen-client-urls: [http://a:1] | array | listen-client-urls | a string",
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
                        + " scheme must be http, https, unix, or unixs: foo",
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
        assertTrue(read("").explicitFlagNames().isEmpty());
        assertTrue(read("# nothing\n").explicitFlagNames().isEmpty());
    }

    private ParsedFlags read(String yaml) throws IOException {
        Path file = directory.resolve("etcd.conf.yml");
        java.nio.file.Files.writeString(file, yaml);
        return ConfigFile.read(file, log.log());
    }

    private String readExpectingError(String yaml) {
        return assertThrows(ConfigException.class, () -> read(yaml)).getMessage();
    }
}
