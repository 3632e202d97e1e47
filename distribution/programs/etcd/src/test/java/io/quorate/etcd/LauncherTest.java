package io.quorate.etcd;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.AUTO_COMPACTION_RETENTION;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.FeatureSettings.WARNING_APPLY_DURATION;
import static io.quorate.engine.settings.FeatureSettings.WATCH_PROGRESS_NOTIFY_INTERVAL;
import static io.quorate.engine.settings.MemberSettings.FEATURE_GATES;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.SecuritySettings.AUTH_TOKEN;
import static io.quorate.engine.settings.SecuritySettings.AUTO_TLS;
import static io.quorate.engine.settings.SecuritySettings.PEER_AUTO_TLS;
import static io.quorate.engine.settings.SecuritySettings.SELF_SIGNED_CERT_VALIDITY;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.TlsPolicy;
import io.quorate.cli.flag.UsageException;
import io.quorate.engine.node.apply.CompactionThrottle;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.maintenance.CorruptCheck;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.settings.AutoCompaction;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.FeatureGate;
import io.quorate.engine.settings.MemberSettings;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.engine.settings.TokenConfig;
import io.quorate.etcd.logging.FormattedLog;
import io.quorate.server.config.CommandLine;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Tests the handling of command lines up to the point where the server would start. */
class LauncherTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final FormattedLog log = new FormattedLog();

    @Test
    @Tag("PK-04")
    @Tag("FL-31")
    @Tag("SD-63")
    @Tag("DG-05")
    void versionPrintsEtcdsLinesAndTheRelease() {
        assertEquals(0, run("--version"));
        List<String> lines = text(out).lines().toList();
        assertEquals(5, lines.size());
        assertEquals("etcd Version: " + ServerVersion.ETCD, lines.get(0));
        assertTrue(ServerVersion.ETCD.matches("3\\.7\\.\\d+"), ServerVersion.ETCD);
        assertTrue(lines.get(1).startsWith("Git SHA: "));
        assertTrue(lines.get(2).startsWith("Go Version: "));
        assertTrue(lines.get(3).matches("Go OS/Arch: \\w+/\\w+"));
        assertEquals("Quorate Release: " + ServerVersion.release(), lines.get(4));
    }

    @Test
    @Tag("FL-31")
    void helpPrintsUsageToStderrAndFlagsToStdout() {
        assertEquals(0, run("--help"));
        assertTrue(text(err).startsWith("Usage:"));
        for (Setting<?> flag : SettingCatalog.ALL) {
            assertTrue(text(out).contains("\n  --" + flag.name() + " '"), flag.name());
        }
    }

    @Test
    @Tag("EX-01")
    void unknownFlagPrintsUsageAndExitsWithStatus2() {
        assertEquals(2, run("--foo"));
        assertTrue(text(err).startsWith("flag provided but not defined: -foo\nUsage:"));
        assertEquals(1, run("gateway"));
        assertEquals(1, run("grpc-proxy start --bogus"));
    }

    @ParameterizedTest
    @Tag("EX-01")
    @CsvSource(
            delimiter = '|',
            value = {
                "foo | \\\"foo\\\" is not a valid flag; join a value to its flag with =, as in --pre-vote=false, or see etcd --help for the commands",
                "--listen-client-urls http://127.0.0.1:1 | --advertise-client-urls is required when"
                        + " --listen-client-urls is set explicitly",
                // Only the plugin can tell whether it derives the advertised URLs.
                "--discovery-plugin acme --listen-client-urls http://127.0.0.1:1"
                        + " --auto-compaction-mode daily | unknown auto-compaction-mode \\\"daily\\\"",
                "--listen-client-urls http://foo.example:1 --advertise-client-urls"
                        + " http://127.0.0.1:1 | expected IP in URL for binding (http://foo.example:1)",
                "--advertise-client-urls http://:1 | --advertise-client-urls \\\"http://:1\\\" must"
                        + " be in the format \\\"host:port\\\", \\\"unix:/path/to/socket\\\" or"
                        + " \\\"unixs:/path/to/socket\\\" (unexpected empty host (http://:1))",
                "--initial-advertise-peer-urls http://:1 | --initial-advertise-peer-urls"
                        + " \\\"http://:1\\\" must be \\\"host:port\\\" (unexpected empty host"
                        + " (http://:1))",
                "--heartbeat-interval 0 | --heartbeat-interval must be >0 (set to 0ms)",
                "--election-timeout 0 | --election-timeout must be >0 (set to 0ms)",
                "--heartbeat-interval 300 | --election-timeout[1000ms] should be at least as 5"
                        + " times as --heartbeat-interval[300ms]",
                "--election-timeout 60000 | --election-timeout[60000ms] is too long, and should be"
                        + " set less than 50000ms",
                "--logger capnslog | --logger=capnslog is removed in v3.5",
                "--logger zzz | unknown logger option \\\"zzz\\\"",
                "--log-format zzz | unknown log format: zzz, supported values json, console",
                "--auto-compaction-mode zzz | unknown auto-compaction-mode \\\"zzz\\\"",
                "--auto-compaction-retention 5x | error parsing CompactionRetention: time: invalid"
                        + " duration \\\"5x\\\"; expected a duration with the units ns, us, ms, s, m or h, such as 30s or 1h30m",
                "--auto-compaction-retention -5m | --auto-compaction-retention must be >=0 (set to"
                        + " -5m)",
                "--discovery-token x | both --discovery-token and --discovery-endpoints must be"
                        + " set",
                "--discovery-srv x --initial-cluster a=http://b:1 | multiple discovery or bootstrap"
                        + " flags are set. Choose one of \\\"initial-cluster\\\","
                        + " \\\"discovery-endpoints\\\" or \\\"discovery-srv\\\"",
                "--discovery http://x --discovery-srv x | multiple discovery or bootstrap flags are"
                        + " set. Choose one of \\\"initial-cluster\\\", \\\"discovery\\\","
                        + " \\\"discovery-endpoints\\\" or \\\"discovery-srv\\\"",
                "--tls-min-version TLS1.3 --tls-max-version TLS1.2 | min version (TLS1.3) is"
                        + " greater than max version (TLS1.2)",
                "--tls-min-version TLS1.3 --cipher-suites TLS_AES_128_GCM_SHA256 | cipher suites"
                        + " cannot be configured when only TLS1.3 is enabled",
                "--transport-setting http2.idle-timeout=9s | --transport-setting refers to the"
                        + " transport \\\"http2\\\", but --transport is \\\"tcp\\\"",
                "--discovery-setting acme.region=eu | --discovery-setting refers to the discovery"
                        + " \\\"acme\\\", but --discovery-plugin is \\\"static\\\"",
                "--discovery-plugin acme --initial-cluster a=http://b:1 | --initial-cluster and"
                        + " --discovery-plugin=acme select different discovery methods; choose one",
                "--tls-min-version TLS1.0 | unexpected TLS version \\\"TLS1.0\\\" (must be one of:"
                        + " TLS1.2, TLS1.3)",
                "--config-file /nonexistent | open /nonexistent: no such file or directory",
                "--auth-token jwt | auth: invalid auth options",
                "--auth-token jwt,sign-method=HS256 | auth: missing key data",
                "--auth-token jwt,sign-method=HS256,ttl=x | auth: invalid auth options",
                "--auth-token jwt,sign-method=HS256,priv-key=/nonexistent | auth: invalid auth"
                        + " options: cannot read /nonexistent",
                "--audit-log-calls some | invalid --audit-log-calls \\\"some\\\"; must be"
                        + " writes or all",
                "--audit-setting acme.a=b | --audit-setting refers to the audit plugin"
                        + " \\\"acme\\\", but --audit-plugin is \\\"\\\"",
                "--limits all | --limits: invalid limit \\\"all\\\": expected a scope (user:NAME,"
                        + " role:NAME, prefix:KEY_PREFIX or all) followed by limits, for example"
                        + " user:alice requests=100 bytes=4MiB concurrency=10",
                "--feature-gates LeaseCheckpointPersist=true | enabling feature gate"
                        + " LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint",
            })
    @Tag("D3-02")
    @Tag("SD-03")
    @Tag("CF-09")
    @Tag("CF-08")
    @Tag("CF-10")
    @Tag("FL-82")
    @Tag("FX-08")
    void invalidConfigurationLogsReasonAndExitsWithStatus1(String commandLine, String message) {
        assertEquals(1, run(commandLine));
        assertTrue(
                log.containsLine(
                        "\"level\":\"warn\"",
                        "\"msg\":\"failed to verify flags\"",
                        "\"error\":\"" + message + "\"}"),
                log.text());
        assertTrue(log.containsLine("\"msg\":\"Running: \"", "\"args\":[\"etcd\","));
    }

    @Test
    @Tag("EN-02")
    void settingBothFlagAndEnvironmentVariableIsFatal() {
        assertEquals(1, run(Map.of("ETCD_NAME", "a"), "--name a"));
        assertTrue(
                log.containsLine("\"level\":\"fatal\"", "\"environment-variable\":\"ETCD_NAME\""));
    }

    @Test
    @Tag("EN-04")
    void configFileFlagOverridesEnvironmentVariable() {
        Map<String, String> environment = Map.of("ETCD_CONFIG_FILE", "/nonexistent1");
        assertEquals(1, run(environment, "--name=a"));
        assertTrue(log.containsLine("open /nonexistent1: no such file"));
        assertEquals(1, run(environment, "--config-file=/nonexistent2"));
        assertTrue(log.containsLine("open /nonexistent2: no such file"));
    }

    @Test
    @Tag("FL-30")
    @Tag("EN-05")
    @Tag("CF-01")
    void configFileReplacesFlagsAndEnvironmentVariables(@TempDir Path directory)
            throws IOException {
        Path file = Files.writeString(directory.resolve("etcd.yml"), "name: file\n");
        Map<String, String> environment = Map.of("ETCD_INITIAL_CLUSTER_TOKEN", "variable");
        String flags = "--name=flag --data-dir=flag";

        ServerConfig config = buildConfig(environment, flags).orElseThrow();
        assertEquals(Path.of("flag"), config.dataDir());
        assertEquals("variable", config.get(INITIAL_CLUSTER_TOKEN));

        config = buildConfig(environment, flags + " --config-file=" + file).orElseThrow();
        assertEquals("file", config.get(NAME));
        assertEquals(Path.of("flag"), config.dataDir());
        assertEquals("etcd-cluster", config.get(INITIAL_CLUSTER_TOKEN));
    }

    @Test
    @Tag("FL-83")
    @Tag("FL-84")
    @Tag("FL-85")
    void logFlagsSelectOutputLevelAndFormat(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("log");
        buildConfig("--force --log-level=warn --log-format=console --log-outputs=" + file)
                .orElseThrow();
        assertEquals(
                List.of("warn"),
                Files.readAllLines(file).stream()
                        .map(line -> line.split("\t")[1])
                        .distinct()
                        .toList());
        assertEquals("", log.text());
    }

    @Test
    @Tag("FL-78")
    void authTokenTtlAppliesToSimpleTokens() {
        assertEquals(
                new TokenConfig.Simple(Duration.ofSeconds(7)),
                buildConfig("--auth-token-ttl=7").orElseThrow().get(AUTH_TOKEN));
    }

    @Test
    @Tag("FL-63")
    @Tag("FL-67")
    @Tag("FL-60")
    @Tag("FL-95")
    void tlsFlagsConfigureClientAndPeerSeparately() {
        ServerConfig config =
                buildConfig(
                                "--cert-file c --key-file k --client-cert-allowed-hostname a,b"
                                        + " --peer-cert-file pc --peer-key-file pk"
                                        + " --peer-trusted-ca-file pt --peer-cert-allowed-cn x,y"
                                        + " --peer-skip-client-san-verification"
                                        + " --peer-auto-tls --self-signed-cert-validity 4")
                        .orElseThrow();
        assertEquals(
                "cert = c, key = k, client-cert=, client-key=, trusted-ca = ,"
                        + " client-cert-auth = false, crl-file = ",
                config.clientTls().toString());
        assertEquals(List.of("a", "b"), config.clientTls().allowedHosts());
        assertEquals(
                "cert = pc, key = pk, client-cert=, client-key=, trusted-ca = pt,"
                        + " client-cert-auth = false, crl-file = ",
                config.peerTls().toString());
        assertEquals(List.of("x", "y"), config.peerTls().allowedCommonNames());
        assertTrue(config.peerTls().skipClientSanVerification());
        assertTrue(config.get(PEER_AUTO_TLS));
        assertFalse(config.get(AUTO_TLS));
        assertEquals(4, config.get(SELF_SIGNED_CERT_VALIDITY));
    }

    @Test
    @Tag("FL-59")
    @Tag("FL-64")
    @Tag("FL-65")
    @Tag("FL-68")
    @Tag("FL-70")
    void certificateVerificationFlagsReachTheirListeners() {
        ServerConfig config =
                buildConfig(
                                "--client-crl-file=clients.crl --peer-crl-file=peers.crl"
                                        + " --peer-client-cert-auth --peer-cert-allowed-hostname=a,b"
                                        + " --peer-client-cert-file=c --peer-client-key-file=k")
                        .orElseThrow();
        assertEquals(
                "cert = , key = , client-cert=, client-key=, trusted-ca = ,"
                        + " client-cert-auth = false, crl-file = clients.crl",
                config.clientTls().toString());
        assertEquals(
                "cert = , key = , client-cert=c, client-key=k, trusted-ca = ,"
                        + " client-cert-auth = true, crl-file = peers.crl",
                config.peerTls().toString());
        assertEquals(List.of(), config.clientTls().allowedHosts());
        assertEquals(List.of("a", "b"), config.peerTls().allowedHosts());
    }

    @Test
    @Tag("FL-72")
    @Tag("FL-75")
    void versionAndCipherFlagsFormTlsPolicy() {
        String suite = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
        assertEquals(
                new TlsPolicy("TLS1.2", "TLS1.2", List.of(suite)),
                buildConfig("--tls-max-version=TLS1.2 --cipher-suites=" + suite)
                        .orElseThrow()
                        .tlsPolicy());
        assertEquals(
                new TlsPolicy("TLS1.3", "", List.of()),
                buildConfig("--tls-min-version=TLS1.3").orElseThrow().tlsPolicy());
    }

    @Test
    @Tag("FL-33")
    void nameWithoutInitialClusterFormsSingleMemberCluster() {
        ServerConfig config = buildConfig("--name a").orElseThrow();
        assertEquals("a=http://localhost:2380", config.discovery().initialCluster());
        assertEquals(Path.of("a.etcd"), config.dataDir());
        assertTrue(
                log.containsLine("'data-dir' was empty; using default", "\"data-dir\":\"a.etcd\""));
    }

    @Test
    void discoveryPluginIsSelectedByNameWithSettings() {
        var defaultBootstrap = buildConfig("--name a").orElseThrow().discovery();
        assertEquals("static", defaultBootstrap.plugin());
        var config =
                buildConfig(
                                "--discovery-plugin=acme --discovery-setting acme.region=eu"
                                        + " --discovery-setting=acme.key=open=sesame"
                                        + " --initial-cluster-token t")
                        .orElseThrow();
        var selectedBootstrap = config.discovery();
        assertEquals("acme", selectedBootstrap.plugin());
        assertEquals(Map.of("region", "eu", "key", "open=sesame"), selectedBootstrap.settings());
        assertEquals("t", config.get(INITIAL_CLUSTER_TOKEN));
        assertFalse(selectedBootstrap.toString().contains("sesame"), selectedBootstrap::toString);
        assertFalse(log.containsLine("sesame"), log.text());
        assertTrue(log.containsLine("\"--discovery-setting\",\"acme.region=***\""), log.text());
    }

    @Test
    @Tag("FL-49")
    @Tag("FL-50")
    @Tag("SD-19")
    @Tag("DN-06")
    void discoverySrvSelectsDnsPlugin() {
        ServerConfig config =
                buildConfig(
                                "--discovery-srv example.com --discovery-srv-name=blue"
                                        + " --discovery-setting dns.retry-timeout=5s")
                        .orElseThrow();
        assertEquals("dns", config.discovery().plugin());
        assertEquals(
                Map.of("srv", "example.com", "srv-name", "blue", "retry-timeout", "5s"),
                config.discovery().settings());
        assertEquals("example.com", config.peerTls().serverName().orElseThrow());
    }

    @Test
    @Tag("FL-39")
    @Tag("FL-43")
    @Tag("FL-46")
    @Tag("FL-37")
    @Tag("FL-38")
    void discoveryTokenSelectsTokenPlugin() {
        var bootstrap =
                buildConfig(
                                "--discovery-token t --discovery-endpoints http://a:1,http://b:1"
                                        + " --discovery-dial-timeout=1m30s --discovery-user=a:sesame"
                                        + " --discovery-password sesame"
                                        + " --discovery-insecure-transport=f")
                        .orElseThrow()
                        .discovery();
        assertEquals("token", bootstrap.plugin());
        assertEquals(
                Map.of(
                        "token",
                        "t",
                        "endpoints",
                        "http://a:1,http://b:1",
                        "dial-timeout",
                        "90000000000ns",
                        "user",
                        "a:sesame",
                        "password",
                        "sesame",
                        "insecure-transport",
                        "false"),
                bootstrap.settings());
        assertTrue(log.containsLine("\"--discovery-user=a:***\",\"--discovery-password\",\"***\""));
        assertFalse(log.containsLine("sesame"), log.text());
    }

    @Test
    @Tag("FL-40")
    @Tag("FL-41")
    @Tag("FL-42")
    void discoveryTimeoutsArePassedToTokenPlugin() {
        Map<String, String> settings =
                buildConfig(
                                "--discovery-token t --discovery-endpoints http://a:1"
                                        + " --discovery-request-timeout 1s --discovery-keepalive-time"
                                        + " 2s --discovery-keepalive-timeout 3s")
                        .orElseThrow()
                        .discovery()
                        .settings();
        assertEquals("1000000000ns", settings.get("request-timeout"));
        assertEquals("2000000000ns", settings.get("keepalive-time"));
        assertEquals("3000000000ns", settings.get("keepalive-timeout"));
    }

    @Test
    @Tag("SD-01")
    @Tag("SD-89")
    @Tag("SD-02")
    void defaultsDescribeSingleMemberOnLocalhost() throws UsageException {
        ServerConfig config =
                launcher(Map.of()).configure(List.of(), CommandLine.parse(List.of())).orElseThrow();
        assertEquals(Path.of("default.etcd"), config.dataDir());
        assertEquals(
                List.of("http://localhost:2379"),
                MemberUrl.toStrings(config.get(LISTEN_CLIENT_URLS)));
        assertEquals(
                List.of("http://localhost:2380"),
                MemberUrl.toStrings(config.get(LISTEN_PEER_URLS)));
        assertEquals("default=http://localhost:2380", config.discovery().initialCluster());
    }

    @Test
    @Tag("SD-01")
    void peerListenerIsSetByEnvironmentVariable() throws UsageException {
        ServerConfig config = configFrom(Map.of("ETCD_LISTEN_PEER_URLS", "http://0.0.0.0:7001"));
        assertEquals(
                List.of("http://0.0.0.0:7001"), MemberUrl.toStrings(config.get(LISTEN_PEER_URLS)));
    }

    @Test
    @Tag("SD-57")
    void v2ApiIsSwitchedByEnvironmentVariable() throws UsageException {
        assertTrue(configFrom(Map.of("ETCD_ENABLE_V2", "true")).get(MemberSettings.ENABLE_V2));
        assertFalse(configFrom(Map.of("ETCD_ENABLE_V2", "false")).get(MemberSettings.ENABLE_V2));
    }

    private ServerConfig configFrom(Map<String, String> environment) throws UsageException {
        return launcher(environment)
                .configure(List.of(), CommandLine.parse(List.of()))
                .orElseThrow();
    }

    @Test
    @Tag("SD-02")
    @Tag("SD-04")
    void listenUrlsTakeWildcardAndAdvertisedUrlsTakeHostNames() {
        var config =
                buildConfig(
                                "-listen-client-urls http://0.0.0.0:2379,http://0.0.0.0:4001"
                                        + " -advertise-client-urls http://etcd.example.com:2379")
                        .orElseThrow();
        assertEquals(
                List.of("http://0.0.0.0:2379", "http://0.0.0.0:4001"),
                MemberUrl.toStrings(config.get(LISTEN_CLIENT_URLS)));
        assertEquals(
                List.of("http://etcd.example.com:2379"),
                MemberUrl.toStrings(config.get(ADVERTISE_CLIENT_URLS)));
    }

    @Test
    @Tag("CF-11")
    void wildcardListenerAdvertisesAddressOfDefaultRoute() throws IOException {
        List<MemberUrl> advertised =
                buildConfig("--listen-peer-urls http://0.0.0.0:2380")
                        .orElseThrow()
                        .get(INITIAL_ADVERTISE_PEER_URLS);
        Path routes = Path.of("/proc/net/route");
        assumeTrue(Files.exists(routes), "only Linux lists its routes in a file");
        assumeTrue(
                Files.readAllLines(routes).stream()
                        .anyMatch(route -> route.matches("\\S+\t00000000\t.*")),
                "this host has no default route");
        InetAddress address =
                InetAddress.ofLiteral(URI.create(advertised.getFirst().toString()).getHost());
        assertFalse(NetworkInterface.getByInetAddress(address).isLoopback(), address::toString);
    }

    @Test
    @Tag("FX-03")
    @Tag("DS-07")
    @Tag("FL-48")
    @Tag("SD-17")
    void discoveryUrlSelectsUrlPlugin() {
        var bootstrap =
                buildConfig("--discovery https://d/1 --discovery-proxy=p:3128")
                        .orElseThrow()
                        .discovery();
        assertEquals("url", bootstrap.plugin());
        assertEquals(Map.of("url", "https://d/1", "proxy", "p:3128"), bootstrap.settings());
    }

    @Test
    @Tag("FL-09")
    @Tag("SD-07")
    void urlsAreSortedAndDeduplicated() {
        ServerConfig config =
                buildConfig(
                                "--listen-client-urls"
                                        + " http://127.0.0.1:2,http://127.0.0.1:1,http://127.0.0.1:2"
                                        + " --advertise-client-urls http://a:1")
                        .orElseThrow();
        assertEquals(
                List.of("http://127.0.0.1:1", "http://127.0.0.1:2"),
                MemberUrl.toStrings(config.get(LISTEN_CLIENT_URLS)));
    }

    @Test
    void lastValueOfRepeatedFeatureGateWins() {
        assertEquals(
                Configuration.DEFAULT.get(FEATURE_GATES),
                buildConfig("--feature-gates=InitialCorruptCheck=true,InitialCorruptCheck=false")
                        .orElseThrow()
                        .get(FEATURE_GATES));
    }

    @Test
    @Tag("FL-14")
    @Tag("FL-92")
    @Tag("FL-93")
    @Tag("FL-94")
    @Tag("FL-29")
    void maintenanceFlagsAreApplied() {
        Configuration defaults = buildConfig("--name a").orElseThrow().settings();
        assertEquals(2L << 30, MemberSettings.effectiveQuotaBytes(defaults));
        assertEquals(
                new CorruptCheck(false, Duration.ZERO, Duration.ZERO), CorruptCheck.of(defaults));
        assertEquals(
                new CompactionThrottle(1000, Duration.ofMillis(10)),
                CompactionThrottle.of(defaults));
        Configuration settings =
                buildConfig(
                                "--quota-backend-bytes=-1 --corrupt-check-time=1h"
                                        + " --compact-hash-check-time=2m --compaction-batch-limit=7"
                                        + " --compaction-sleep-interval=2ms --warning-apply-duration=1s"
                                        + " --feature-gates=CompactHashCheck=true,InitialCorruptCheck=true")
                        .orElseThrow()
                        .settings();
        assertEquals(-1, MemberSettings.effectiveQuotaBytes(settings));
        assertEquals(new AutoCompaction.Off(), settings.get(AUTO_COMPACTION_RETENTION));
        assertEquals(
                new CorruptCheck(true, Duration.ofHours(1), Duration.ofMinutes(2)),
                CorruptCheck.of(settings));
        assertEquals(
                new CompactionThrottle(7, Duration.ofMillis(2)), CompactionThrottle.of(settings));
        assertEquals(Duration.ofSeconds(1), settings.get(WARNING_APPLY_DURATION));
    }

    @ParameterizedTest
    @Tag("FL-53")
    @Tag("FL-54")
    @Tag("SE-60")
    @Tag("SE-61")
    @Tag("SE-62")
    @CsvSource({
        "--auto-compaction-retention=0, Off[]",
        "--auto-compaction-retention=0s, Off[]",
        "--auto-compaction-retention=2, Periodic[period=PT2H]",
        "--auto-compaction-retention=30m, Periodic[period=PT30M]",
        "--auto-compaction-mode=revision, Off[]",
        "--auto-compaction-mode=revision --auto-compaction-retention=1000,"
                + " Revisions[retainedRevisions=1000]",
        "--auto-compaction-mode=revision --auto-compaction-retention=1s,"
                + " Revisions[retainedRevisions=1000000000]",
    })
    void retentionIsParsedAsHoursDurationOrRevisions(
            String commandLine, String expectedCompaction) {
        assertEquals(
                expectedCompaction,
                buildConfig(commandLine).orElseThrow().get(AUTO_COMPACTION_RETENTION).toString());
    }

    @Test
    void defaultValuesAreAcceptedInAnySpelling() {
        assertTrue(
                buildConfig(
                                "--auth-token simple --corrupt-check-time=0 --quota-backend-bytes"
                                        + " 0x0 --watch-progress-notify-interval=600s --cors=*"
                                        + " --feature-gates FastLeaseKeepAlive=true")
                        .isPresent());
    }

    @Test
    void defaultPortsCauseNoWarning() {
        assertTrue(buildConfig("--name=a --data-dir=a --log-level=warn").isPresent());
        assertEquals("", log.text());
    }

    @Test
    @Tag("FL-55")
    @Tag("FX-07")
    void ignoredFlagsLogWarningWithReason() {
        assertTrue(buildConfig("--v2-deprecation gone --force").isPresent());
        assertTrue(
                log.containsLine(
                        "flag has no effect in this release",
                        "\"flag-name\":\"v2-deprecation\"",
                        "etcd 3.7 ignores it too"));
        assertTrue(
                log.containsLine(
                        "flag is no longer supported - ignoring", "\"flag-name\":\"force\""));
    }

    /**
     * The flag must be accepted, because it appears in etcd's sample configuration file, which is
     * widely copied.
     */
    @Test
    void enablePprofIsAcceptedAndSuggestsFlightRecorder() {
        assertTrue(buildConfig("--enable-pprof").isPresent());
        assertTrue(
                log.containsLine(
                        "flag has no effect in this release",
                        "\"flag-name\":\"enable-pprof\"",
                        "jcmd PID JFR.start"));
    }

    @Test
    void pluginsCommandListsAllKindsWithVersionAndLocation() {
        assertEquals(0, run("plugins"));
        List<String> lines = text(out).lines().toList();
        List<String> expectedPrefixes =
                List.of(
                        "file          storage (log, state)    ",
                        "memory        storage (log, state)    ",
                        "xodus         storage (log, state)    ",
                        // A dependency of the tests of etcdutl.
                        "encryption    storage decorator       ",
                        "http2         transport               ",
                        "rafthttp      transport               ",
                        "tcp           transport               ",
                        "auto          discovery               ",
                        "dns           discovery               ",
                        "static        discovery               ",
                        "token         discovery               ",
                        "url           discovery               ",
                        "file          backup                  ",
                        "file          witness                 ");
        assertEquals(expectedPrefixes.size(), lines.size(), text(out));
        for (int i = 0; i < lines.size(); i++) {
            assertTrue(lines.get(i).startsWith(expectedPrefixes.get(i)), lines.get(i));
            assertTrue(
                    lines.get(i).matches(".*    0\\.\\d+\\.\\d+\\S*    .*    /\\S+"), lines.get(i));
        }
    }

    @Test
    void missingPluginsDirectoryIsRejected() {
        assertEquals(1, run("plugins --plugins-dir=/no/such/directory"));
        assertEquals("Error: --plugins-dir=/no/such/directory is not a directory\n", text(err));
        assertTrue(buildConfig("--plugins-dir=/no/such/directory").isEmpty());
    }

    @ParameterizedTest
    @Tag("FL-100")
    @CsvSource(
            delimiter = '|',
            value = {
                "PriorityRequest=true,FastLeaseKeepAlive=false | PriorityRequest | false",
                "AllBeta=false | TxnModeWriteWithSharedBuffer | false",
                "AllAlpha=true | SetMemberLocalAddr | true",
                "InitialCorruptCheck=false,AllAlpha=true | StopGRPCServiceOnDefrag | false",
                "InitialCorruptCheck=true --feature-gates=PriorityRequest=true | PriorityRequest |"
                        + " true"
            })
    void featureGateWithoutEffectIsAcceptedWithWarning(
            String gates, String ignoredGate, boolean initialCorruptCheck) {
        ServerConfig config = buildConfig("--feature-gates=" + gates).orElseThrow();
        assertTrue(log.containsLine("feature gate has no effect", ignoredGate), log.text());
        assertEquals(
                initialCorruptCheck,
                config.get(FEATURE_GATES).contains(FeatureGate.INITIAL_CORRUPT_CHECK));
    }

    @Test
    @Tag("PK-25")
    void kubeadmFlagsAreAccepted() {
        String urlPrefix = "https://10.0.0.1:";
        Optional<ServerConfig> config =
                buildConfig(
                        String.join(
                                " ",
                                "--advertise-client-urls=" + urlPrefix + "2379",
                                "--cert-file=/etc/kubernetes/pki/etcd/server.crt",
                                "--client-cert-auth=true",
                                "--data-dir=/var/lib/etcd",
                                "--feature-gates=InitialCorruptCheck=true",
                                "--initial-advertise-peer-urls=" + urlPrefix + "2380",
                                "--initial-cluster=cp=" + urlPrefix + "2380",
                                "--key-file=/etc/kubernetes/pki/etcd/server.key",
                                "--listen-client-urls=https://127.0.0.1:2379," + urlPrefix + "2379",
                                "--listen-metrics-urls=http://127.0.0.1:2381",
                                "--listen-peer-urls=" + urlPrefix + "2380",
                                "--name=cp",
                                "--peer-cert-file=/etc/kubernetes/pki/etcd/peer.crt",
                                "--peer-client-cert-auth=true",
                                "--peer-key-file=/etc/kubernetes/pki/etcd/peer.key",
                                "--peer-trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt",
                                "--snapshot-count=10000",
                                "--trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt",
                                "--experimental-initial-corrupt-check=true",
                                "--watch-progress-notify-interval=5s"));
        assertEquals(
                Duration.ofSeconds(5),
                config.orElseThrow().get(WATCH_PROGRESS_NOTIFY_INTERVAL),
                log::toString);
    }

    private int run(String commandLine) {
        return run(Map.of(), commandLine);
    }

    private int run(Map<String, String> environment, String commandLine) {
        return launcher(environment).run(Arrays.asList(commandLine.split(" ")));
    }

    private Optional<ServerConfig> buildConfig(String commandLine) {
        return buildConfig(Map.of(), commandLine);
    }

    private Optional<ServerConfig> buildConfig(
            Map<String, String> environment, String commandLine) {
        List<String> arguments = Arrays.asList(commandLine.split(" "));
        try {
            return launcher(environment).configure(arguments, CommandLine.parse(arguments));
        } catch (UsageException e) {
            throw new AssertionError(commandLine, e);
        }
    }

    private Launcher launcher(Map<String, String> environment) {
        return new Launcher(
                environment,
                Optional.empty(),
                log.log(),
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8));
    }

    private static String text(ByteArrayOutputStream bytes) {
        return bytes.toString(StandardCharsets.UTF_8);
    }
}
