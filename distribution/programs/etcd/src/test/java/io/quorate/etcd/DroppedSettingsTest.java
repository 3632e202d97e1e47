package io.quorate.etcd;

import static io.quorate.engine.settings.MemberSettings.WAL_DIR;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.settings.FeatureSettings;
import io.quorate.engine.settings.PolicySettings;
import io.quorate.engine.settings.SecuritySettings;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.etcd.logging.FormattedLog;
import io.quorate.server.config.CommandLine;
import io.quorate.server.config.ConfigLoader;
import io.quorate.server.config.EnvironmentVariables;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A setting that is not declared as ignorable takes effect, or stops the start. */
class DroppedSettingsTest {
    private final FormattedLog log = new FormattedLog();
    private final Map<String, String> environment = new HashMap<>();
    @TempDir Path directory;

    @Test
    void directoriesBesideTheFileApplyIfItNamesNone() throws Exception {
        Path data = withData("unit");
        environment.put("ETCD_DATA_DIR", data.toString());

        ServerConfig config = load(file("name: a"), "--wal-dir=" + directory.resolve("wal"));

        assertEquals(data, config.dataDir());
        assertEquals(Optional.of(directory.resolve("wal")), config.get(WAL_DIR));
    }

    @Test
    void fileCannotMoveAMemberAwayFromItsData() throws Exception {
        Path data = withData("unit");
        String empty = directory.resolve("empty").toString();

        assertRefused(data.toString(), file("data-dir: " + empty), "--data-dir=" + data);
        environment.put("ETCD_WAL_DIR", data.resolve("member/log").toString());
        assertRefused("wal-dir", file("data-dir: " + data + ";wal-dir: " + empty));
    }

    @Test
    void nameInTheFileCannotMoveAMemberAwayFromItsData() throws Exception {
        withData("old.etcd");
        assertRefused("old.etcd", file("name: new"), "--name=" + directory.resolve("old"));
    }

    @Test
    void directoryOfTheFileIsUsedUnlessOnlyTheOtherHasData() throws Exception {
        environment.put("ETCD_DATA_DIR", directory.resolve("unit").toString());
        Path own = directory.resolve("own");
        assertEquals(own, load(file("data-dir: " + own)).dataDir());
        assertTrue(log.containsLine("the configuration file overrides", "unit"), log::text);

        withData("unit");
        withData("own");
        assertEquals(own, load(file("data-dir: " + own)).dataDir());
    }

    @Test
    void dataInTheDefaultDirectoryOfTheFileIsNotAbandoned() throws Exception {
        withData("a.etcd");
        environment.put("ETCD_DATA_DIR", directory.resolve("unit").toString());
        assertRefused("a.etcd", file("name: " + directory.resolve("a")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "client-cert-auth=true",
                "peer-trusted-ca-file=ca.pem",
                "tls-min-version=TLS1.3",
                "storage-decorator=encryption",
                "storage-state=xodus",
                "service-plugin=registry",
                "witness-url=file:///witness",
                "replica=true",
                "authentication-plugin=ldap",
                "membership-secret-file=secret",
                "backup-url=file:///backup",
                "discovery-insecure-transport=false"
            })
    void securitySettingBesideTheFileIsRefused(String setting) throws Exception {
        String[] pair = setting.split("=", 2);
        String variable = "ETCD_" + pair[0].replace('-', '_').toUpperCase(java.util.Locale.ROOT);

        assertRefused(pair[0], file("name: a"), "--" + setting);
        environment.put(variable, pair[1]);
        assertRefused(variable, file("name: a"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "enable-v2=false",
                "enable-console=false",
                "enable-grpc-gateway=false",
                "limits=all requests=1",
                "root-password-file=password",
                "root-password=hunter2",
                "storage-setting=file.log.segment-bytes=1MiB",
                "transport-setting=tcp.incoming-max=5"
            })
    void restrictionBesideTheFileApplies(String assignment) throws Exception {
        String[] pair = assignment.split("=", 2);
        Setting<?> setting = SettingCatalog.get(pair[0]);

        assertEquals(pair[1], load(file("name: a"), "--" + assignment).settings().text(setting));
        environment.put(EnvironmentVariables.variableName(setting), pair[1]);
        assertEquals(pair[1], load(file("name: a")).settings().text(setting));
        assertFalse(log.text().contains("hunter2"), log::text);
    }

    @Test
    void pluginSettingsOfAllSourcesAreMerged() throws Exception {
        environment.put("ETCD_STORAGE_SETTING", "file.c=3");
        ServerConfig config =
                load(file("storage-setting: {file: {a: 1}}"), "--storage-setting=file.b=2,2");
        assertEquals(
                Map.of("a", "1", "b", "2,2", "c", "3"), config.storage().settings().get("file"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    enable-v2: true                                      | enable-v2=false
                    limits: [all requests=5]                             | limits=all requests=1
                    storage-setting: {file: {a: 1}}                      | storage-setting=file.a=hunter2
                    client-transport-security: {client-cert-auth: false} | client-cert-auth=true
                    """)
    void restrictionThatContradictsTheFileIsRefused(String yaml, String flag) throws Exception {
        assertRefused(flag.split("=")[0], file(yaml), "--" + flag);
    }

    /** The packages set the first variable, and Calico's clients read the second. */
    @Test
    void fileReplacesTheConsoleSwitchAndTheCertificate() throws Exception {
        environment.put("ETCD_ENABLE_CONSOLE", "false");
        environment.put("ETCD_CERT_FILE", "client.pem");

        ServerConfig config =
                load(file("enable-console: true;client-transport-security: {cert-file: a}"));

        assertTrue(config.get(PolicySettings.ENABLE_CONSOLE));
        assertEquals(Optional.of(Path.of("a")), config.get(SecuritySettings.CERT_FILE));
    }

    @Test
    void ignorableSettingBesideTheFileIsReportedAndNotParsed() throws Exception {
        environment.put("ETCD_FORCE_NEW_CLUSTER", "true");
        environment.put("ETCD_HEARTBEAT_INTERVAL", "100ms");

        assertFalse(load(file("name: a")).get(FeatureSettings.FORCE_NEW_CLUSTER));
        assertTrue(log.containsLine("\"warn\"", "ETCD_FORCE_NEW_CLUSTER"), log::text);
    }

    @Test
    void emptyRootPasswordFileVariableIsRefused() throws Exception {
        environment.put("ETCD_ROOT_PASSWORD_FILE", "");
        assertRefused("is empty");
        assertRefused("is empty", file("name: a"));
        load(file("root-password-file: password"));
    }

    @Test
    void formerVariableMayRepeatItsSuccessor() throws Exception {
        environment.put("ETCD_PEER_CA_FILE", "ca.pem");
        load("--peer-trusted-ca-file=ca.pem");
        load(file("peer-transport-security: {trusted-ca-file: ca.pem}"));
        assertRefused("ETCD_PEER_TRUSTED_CA_FILE", "--peer-trusted-ca-file=other.pem");
    }

    @Test
    void caDoesNotStandInForClientCertAuthBesideAPlaintextUrl() throws Exception {
        assertRefused(
                "client-cert-auth",
                file(
                        "listen-client-urls: http://0.0.0.0:1,https://0.0.0.0:2;client-cert-auth: true;"
                                + "client-transport-security: {trusted-ca-file: a}"));
    }

    @Test
    void securitySettingBesideTheFileMayRepeatItOrTheDefault() throws Exception {
        environment.put("ETCD_CLIENT_CERT_AUTH", "1");
        environment.put("ETCD_AUTO_TLS", "false");
        load(file("client-transport-security: {client-cert-auth: true}"), "--snapshot-count=5");
    }

    /** Semicolons stand for line breaks. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    client-cert-auth: true                                     | client-transport-security.client-cert-auth
                    peer-trusted-ca-file: ca.pem                               | peer-transport-security.trusted-ca-file
                    client-transport-security: {client-cert-auht: true}        | client-cert-auht
                    client-transport-security: {verify: yes}                   | verify
                    client-transport-security: {root-password-file: hunter2}   | root-password-file
                    peer-transport-security: {peer-client-cert-auth: true}     | peer-client-cert-auth
                    client-transport-securty: {client-cert-auth: true}         | client-transport-securty
                    etcd: {args: [{clientCertAuth: true}]}                     | clientCertAuth
                    ETCD_ROOT_PASSWORD: hunter2                                | root-password
                    ETCD_ENABLE_V2: false                                      | enable-v2
                    root_password_file: hunter2                                | root_password_file
                    limit: 1;enable_v2: false                                  | enable-v2
                    enable-v2: false;enable-v2: true                           | enable-v2
                    storage-setting: {file: {a: 1, a: hunter2}}                | storage-setting
                    storage_setting: {file: {a: hunter2}}                      | storage-setting
                    ca-file: ca.pem                                            | client-transport-security.trusted-ca-file
                    peer-transport-security: {ca-file: a, trusted-ca-file: b}  | peer-transport-security.trusted-ca-file
                    peer-transport-securty: {auto-tls: true}                   | peer-transport-security.auto-tls
                    storage-settings: {encryption: {key-file: hunter2}}        | storage-settings
                    discovery-insecure-transport: false                        | insecure-transport
                    x-unused: &unused {client-cert-auth: true}                 | client-cert-auth
                    name: a;---;auth-token: hunter2                            | auth-token
                    tls-min-version: TLS1.3;tls-min-version: TLS1.2            | tls-min-version
                    datadir: /var/lib/etcd                                     | data-dir
                    root-pasword: hunter2                                      | root-password
                    root-password-file:                                        | is empty
                    backup_url: file:///backup                                 | backup-url
                    wal_dir: /wal                                              | wal-dir
                    inital-cluster: a=http://a:1,b=http://b:1                  | initial-cluster
                    cluster: {initial-cluster: "a=http://a:1,b=http://b:1"}    | initial-cluster
                    discovery_srv: example.com                                 | discovery-srv
                    discovery-plugn: dns                                       | discovery-plugin
                    """)
    void keyThatWouldBeIgnoredIsRefused(String yaml, String message) throws Exception {
        assertRefused(message, file(yaml));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "client-cert-auth: false;ca-file:;peer-transport-security: {ca-file: ''}",
                "vendor: {owner: a, author: b};max-keys: 5",
                "x-tls: &tls {cert-file: a};peer-transport-security: {<<: *tls, cert-file: b}",
                "tls-min-version: TLS1.3;tls-min-version: TLS1.3;---;name: b",
                "enable-console: false;enable-console: true",
                "security-contact: ops;audit-ticket: 7;certificate-expiry-days: 30",
                "peer-transport-security: {peer-client-cert-auth: true, trusted-ca-file: a}",
                "client-transport-security: {ca-file: ./a, trusted-ca-file: a}",
                "client-cert-auth: true;client-transport-security: {client-cert-auth: true}",
                "auto-tls: true;client-transport-security: {cert-file: a}",
                "datadir: data/;data-dir: data",
                "storage_setting: {file: {a: 1}};storage-setting: {file: {a: 1, b: 2}}",
                "name: a;---;resources: {limits: {cpu: 1}}"
            })
    void unknownKeyThatAsksForNoProtectionIsAccepted(String yaml) throws Exception {
        load(file(yaml));
    }

    @ParameterizedTest
    @CsvSource({
        "ETCD_CLIENT_CERT_AUHT, ETCD_CLIENT_CERT_AUTH",
        "ETCD_DATADIR, ETCD_DATA_DIR",
        "ETCD_INITAL_CLUSTER, ETCD_INITIAL_CLUSTER",
        "ETCD_DISCOVERYSRV, ETCD_DISCOVERY_SRV",
        "ETCD_DISCOVRY, ETCD_DISCOVERY",
        "ETCD_CFG_CLIENT_CERT_AUTH, ETCD_CLIENT_CERT_AUTH",
        "ETCD_CA_FILE, ETCD_TRUSTED_CA_FILE",
        "ETCD_PEER_CA_FILE, ETCD_PEER_TRUSTED_CA_FILE"
    })
    void misspeltVariableIsRefused(String name, String correct) throws Exception {
        environment.put(name, name.contains("CLUSTER") ? "a=http://a:1,b=http://b:1" : "true");
        assertRefused(correct);
        assertRefused(correct, file("name: a"));
    }

    @Test
    void misspeltVariableIsAcceptedOnlyIfAScriptPassesItToTheFlag() throws Exception {
        environment.put("ETCD_CONFIGFILE", "etcd.yml");
        assertRefused("ETCD_CONFIG_FILE");
        load(file("name: a"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--initial-cluster=a=http://a:1,b=http://b:1",
                "--discovery-srv=example.com",
                "--discovery-plugin=dns"
            })
    void peersBesideTheFileAreRefusedUnlessItNamesItsOwn(String flag) throws Exception {
        String name = flag.substring(2, flag.indexOf('='));
        String alone = "name: a;initial-cluster: a=http://localhost:2380";
        assertRefused(name, file("name: a"), flag);
        assertRefused(name, file(alone), flag);
        assertRefused(name, file(alone + ",a=http://a:1"), flag);
        load(file(alone + ",b=http://b:1"), flag);
    }

    @Test
    void singleMemberBesideTheFileIsAccepted() throws Exception {
        load(file("name: a"), "--initial-cluster=default=http://localhost:2380");
    }

    @Test
    void variablesOfOtherProgramsAreAccepted() throws Exception {
        for (String name :
                List.of(
                        "TLS_SERVICE_HOST",
                        "PORT_2379_TCP",
                        "DISCOVERY_PORT",
                        "DISCOVERY_URL",
                        "CA_CERT_FILE",
                        "CLIENT_CRT_FILE",
                        "REPLICAS",
                        "CERT_DIR",
                        "CONF_DIR",
                        "CONF_FILE")) {
            environment.put("ETCD_" + name, "a");
        }
        load();
    }

    @ParameterizedTest
    @ValueSource(strings = {"ETCD_DATA_DIR", "ETCD_NAME", "ETCD_CONFIG_FILE", "ETCD_CERT_FILE"})
    void valueFromAFileWithCrlfIsRefused(String variable) {
        environment.put(variable, "data\r");
        assertRefused("CRLF");
    }

    @Test
    void pathWithASpaceAtTheEndIsRefused() {
        assertRefused("white space", "--data-dir=data ");
    }

    @Test
    void fileThatIsNotUtf8IsRefusedByName() throws Exception {
        Path file = Files.writeString(directory.resolve("latin.yml"), "name: é\n", ISO_8859_1);
        assertRefused(file + " is not UTF-8", "--config-file=" + file);
    }

    private Path withData(String name) throws IOException {
        Path log = Files.createDirectories(directory.resolve(name).resolve("member/log"));
        Files.createFile(log.resolve("0000000000000001.wal"));
        return directory.resolve(name);
    }

    private String file(String yaml) throws IOException {
        return "--config-file="
                + Files.writeString(directory.resolve("etcd.yml"), yaml.replace(';', '\n'));
    }

    private ServerConfig load(String... arguments) throws Exception {
        return new ConfigLoader(environment, Optional.empty(), log.log(), false)
                .load(List.of(arguments), CommandLine.parse(List.of(arguments)));
    }

    private void assertRefused(String expected, String... arguments) {
        String message = assertThrows(ConfigException.class, () -> load(arguments)).getMessage();
        assertTrue(message.contains(expected), message);
        assertFalse(message.contains("hunter2"), message);
    }
}
