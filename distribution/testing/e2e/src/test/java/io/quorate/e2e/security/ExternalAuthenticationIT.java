package io.quorate.e2e.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ProxyProcess;
import io.quorate.plugin.ldap.Slapd;
import io.quorate.plugin.oidc.TestIssuer;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs members with the ldap and oidc plugins, against OpenLDAP and with Go's etcdctl. */
@Tag("ci")
final class ExternalAuthenticationIT {
    private static final Path BASE = Path.of(System.getProperty("quorate.base", ""));
    private static final String ALICE = "--user=alice:" + Slapd.PASSWORD;
    private static final String ROOT = "--user=root:local-secret";
    private static final List<String> NAMES = List.of("m0", "m1", "m2");
    private static final String PUT = "{\"key\":\"%s\"}".formatted(base64("/app/json"));

    @TempDir static Path directory;
    private static Slapd slapd;
    private static TestIssuer issuer;
    private static HttpClient http;

    @RegisterExtension final Members members = Members.perTest();

    @BeforeAll
    static void installPlugins() throws IOException, GeneralSecurityException {
        slapd = new Slapd(directory.resolve("slapd"), "localhost");
        issuer = new TestIssuer(directory);
        http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        for (String name : List.of("ldap", "oidc")) {
            Path plugin =
                    BASE.resolve("distribution/plugins/%1$s/target/plugin/%1$s".formatted(name));
            run(Binaries.quorate(), "plugins", pluginsDirFlag(), "install", plugin.toString())
                    .output();
        }
    }

    @AfterAll
    static void stopProviders() {
        if (slapd != null) slapd.close();
        if (issuer != null) issuer.close();
        if (http != null) http.close();
    }

    @Test
    void unmodifiedClientsWorkWithSimpleTokens() throws IOException {
        Cluster cluster = startCluster();
        Member member = cluster.member("m0");

        checkEtcdctl(cluster, member);
        checkOidc(cluster, member);
        checkHttpApis(member);
        try (var proxy = new ProxyProcess(Binaries.quorate(), member.endpoint(), List.of())) {
            String endpoint = "--endpoints=" + proxy.endpoint();
            etcdctl(Binaries.etcdctl37(), endpoint, ALICE, "put", "/app/proxy", "1").output();
        }
        checkAuditLog(member);
        checkDirectoryOutage(cluster, member);
        checkLeaderKill(cluster);
    }

    @Test
    void jwtSurvivesALeaderKillAndLoginsNeedProtocolVersion3() throws IOException {
        Cluster cluster = startCluster(jwtFlag());
        checkOidc(cluster, cluster.member("m0"));
        Member restarted = checkLeaderKill(cluster);

        restarted.stop();
        restarted.addFlags("--transport=rafthttp").start();
        Member other = cluster.anyMemberExcept(restarted);
        Wait.until(() -> other.metric("quorate_cluster_protocol_version") == 0, other::diagnostics);
        assertContains("need cluster protocol version 3", authenticate(other, "/v3").body());
    }

    @Test
    void externalUsersEndWithTheRollbackToEtcd() throws IOException {
        Member member = members.start("single", Binaries.quorate(), flags("single", jwtFlag()));
        enableAuth(member);
        String token = login(member, "/v3");
        assertEquals(200, post(member, "/v3/kv/put", token, PUT).statusCode());
        member.stop();

        member.addFlags("--transport=rafthttp").launch();
        assertEquals(1, member.awaitExit());
        assertTrue(
                member.log().contains("cannot be used with --transport=rafthttp"),
                member::diagnostics);

        member.removeFlags("--authentication-").start();
        Wait.until(
                () -> member.metric("quorate_cluster_protocol_version") == 0, member::diagnostics);
        assertContains(
                "need cluster protocol version 3", post(member, "/v3/kv/put", token, PUT).body());
        member.stop();

        run(Binaries.quorateEtcdutl(), "rollback", "--data-dir=" + member.dataDir()).output();
        Member etcd =
                members.start(
                        "etcd",
                        Binaries.etcd37(),
                        "--data-dir=" + member.dataDir(),
                        jwtFlag(),
                        "--election-timeout=500");
        String endpoint = "--endpoints=" + etcd.endpoint();
        assertContains(
                "/app/json",
                etcdctl(Binaries.etcdctl37(), endpoint, ROOT, "get", "/app/json").output());
        assertContains("user name is empty", post(etcd, "/v3/kv/put", token, PUT).body());
    }

    @Test
    void misspelledSettingFailsTheStartBeforeAnythingIsWritten() {
        Member member =
                members.create(
                        "typo",
                        Binaries.quorate(),
                        flags("typo", "--authentication-setting=ldap.url=x"));
        member.launch();

        assertEquals(1, member.awaitExit());
        assertContains("did you mean", member.log());
        assertFalse(Files.exists(member.dataDir().resolve("member")));
    }

    private void checkEtcdctl(Cluster cluster, Member member) {
        String endpoint = "--endpoints=" + member.endpoint();
        for (Path etcdctl : List.of(Binaries.etcdctl34(), Binaries.etcdctl37())) {
            etcdctl(etcdctl, endpoint, ALICE, "put", "/app/a", "1").output();
            assertDenied(etcdctl(etcdctl, endpoint, ALICE, "put", "/other", "1"));
            etcdctl(etcdctl, endpoint, "--user=alice:wrong", "get", "/app/a")
                    .assertFails("authentication failed");
        }
        String lease = cluster.etcdctl(ALICE, "lease", "grant", "600").output().split(" ", -1)[1];
        cluster.etcdctl(ALICE, "put", "/app/leased", "1", "--lease=" + lease).output();
        cluster.etcdctl(ALICE, "lease", "keep-alive", "--once", lease).output();
        cluster.etcdctl(ALICE, "lease", "revoke", lease).output();
        cluster.etcdctl(ALICE, "lock", "/app/lock", "true").output();
        // The command that etcdctl runs for the first event fails, which ends the watch.
        assertContains(
                "/app/a",
                cluster.etcdctl(ALICE, "watch", "/app/a", "--rev=1", "--", "false").stdout());

        // The directory has a user called root, who is a developer.
        cluster.etcdctl("--user=root:" + Slapd.PASSWORD, "user", "list")
                .assertFails("authentication failed");
        assertDenied(cluster.etcdctl("--user=Root:" + Slapd.PASSWORD, "user", "list"));
        assertEquals(
                "root\n", cluster.etcdctl("--user=bob:" + Slapd.PASSWORD, "user", "list").output());
    }

    private void checkOidc(Cluster cluster, Member member) throws IOException {
        String token = issuer.token("dave", "developers");
        cluster.etcdctlAt(member, "--user=oidc:" + token, "put", "/app/b", "1").output();
        cluster.etcdctlAt(member, "--auth-jwt-token=" + token, "put", "/app/b", "2").output();
        assertDenied(cluster.etcdctlAt(member, "--auth-jwt-token=" + token, "put", "/other", "1"));
        assertEquals(200, post(member, "/v3/kv/put", "Bearer " + token, PUT).statusCode());
        assertEquals(
                401,
                post(member, "/v3/kv/put", "Bearer " + issuer.token("eve", "root"), PUT)
                        .statusCode());
        assertFalse(member.log().contains(token));
    }

    private void checkHttpApis(Member member) throws IOException {
        String token = login(member, "/console/v3");
        assertContains(
                "\"user\":\"ldap:alice\"",
                post(member, "/console/query/session", token, "{}").body());
        assertContains(
                "\"roles\":[\"app\"]", post(member, "/console/query/accounts", token, "{}").body());

        assertEquals(
                200, post(member, "/v3/lease/grant", token, "{\"ID\":7,\"TTL\":600}").statusCode());
        for (String path : List.of("/v3/lock/lock", "/v3/election/campaign")) {
            String request = "{\"name\":\"%s\",\"lease\":7}";
            assertEquals(
                    200,
                    post(member, path, token, request.formatted(base64("/app" + path)))
                            .statusCode());
            assertContains(
                    "permission denied",
                    post(member, path, token, request.formatted(base64(path))).body());
        }

        // The v2 API knows only local users.
        for (Map.Entry<String, Integer> user :
                Map.of("root:local-secret", 201, "bob:" + Slapd.PASSWORD, 401).entrySet()) {
            assertEquals(
                    user.getValue(),
                    post(member, "/v2/keys/q", "Basic " + base64(user.getKey()), "").statusCode());
        }
    }

    private void checkAuditLog(Member member) throws IOException {
        member.stop();
        String log = Files.readString(auditLog(member.name()));
        for (String user : List.of("ldap:alice", "oidc:dave")) {
            assertTrue(
                    log.lines()
                            .anyMatch(line ->
                                    line.contains('"' + user + '"') && line.contains("KV/Put")),
                    log);
        }
        assertFalse(log.contains(Slapd.PASSWORD) || member.log().contains(Slapd.PASSWORD));
    }

    /** Starts the stopped member while the directory is down. */
    private void checkDirectoryOutage(Cluster cluster, Member member) throws IOException {
        slapd.stop();
        try {
            member.start();
            cluster.etcdctlWithRetry("etcdserver:", ROOT, "put", "/outage", "1").output();
            cluster.etcdctlAt(member, ROOT, "get", "/outage").output();
            assertContains("authentication plugin failed", authenticate(member, "/v3").body());
            member.awaitLog("\"plugin\":\"ldap\",\"operation\":\"authenticate\"");

            slapd.start(/* aliceIsDeveloper= */ false);
            assertContains("authentication failed", authenticate(member, "/v3").body());
        } finally {
            slapd.stop();
            slapd.start(/* aliceIsDeveloper= */ true);
        }
    }

    /** Returns the killed member, which has been restarted without plugins. */
    private Member checkLeaderKill(Cluster cluster) throws IOException {
        // A member accepts simple tokens only after its first read index request.
        for (String name : NAMES) login(cluster.member(name), "/v3");
        Member leader = leader(cluster);
        String token = login(leader, "/v3");
        for (String name : NAMES) {
            assertEquals(200, post(cluster.member(name), "/v3/kv/put", token, PUT).statusCode());
        }
        leader.kill();
        cluster.etcdctlWithRetry("etcdserver:", ALICE, "put", "/app/after", "1").output();

        // The restarted member replays the entries of external users without a plugin.
        leader.removeFlags("--authentication-").start();
        assertContains("/app/after", cluster.etcdctlAt(leader, ROOT, "get", "/app/after").output());
        assertEquals("", cluster.etcdctlAt(leader, ROOT, "get", "/other").output());
        for (String name : NAMES) {
            if (name.equals(leader.name())) continue;
            assertEquals(200, post(cluster.member(name), "/v3/kv/put", token, PUT).statusCode());
        }
        return leader;
    }

    private static Member leader(Cluster cluster) {
        List<Member> leaders = new ArrayList<>();
        cluster.await(() ->
                leaders.addAll(
                        NAMES.stream()
                                .map(cluster::member)
                                .filter(member -> member.metric("etcd_server_is_leader") == 1)
                                .toList()));
        return leaders.getFirst();
    }

    private Cluster startCluster(String... extraFlags) {
        Cluster cluster = new Cluster(members, Binaries.quorate());
        for (String name : NAMES) cluster.withMember(name, flags(name, extraFlags));
        enableAuth(cluster.start().member("m0"));
        return cluster;
    }

    private static void enableAuth(Member member) {
        Wait.until(
                () -> member.metric("quorate_cluster_protocol_version") == 4, member::diagnostics);
        for (String command :
                List.of(
                        "user add root:local-secret",
                        "role add app",
                        "role grant-permission app readwrite /app/ --prefix",
                        "auth enable")) {
            etcdctl(
                            Binaries.etcdctl37(),
                            "--endpoints=" + member.endpoint(),
                            command.split(" ", -1))
                    .output();
        }
    }

    private static String[] flags(String name, String... extraFlags) {
        List<String> flags = new ArrayList<>(List.of(extraFlags));
        flags.add(pluginsDirFlag());
        flags.add("--bcrypt-cost=4");
        flags.add("--audit-log=" + auditLog(name));
        flags.add("--authentication-plugin=oidc,ldap");
        flags.add("--authentication-timeout=30s");
        slapd.settings()
                .forEach((key, value) ->
                        flags.add("--authentication-setting=ldap." + key + "=" + value));
        issuer.settings()
                .forEach((key, value) ->
                        flags.add("--authentication-setting=oidc." + key + "=" + value));
        return flags.toArray(String[]::new);
    }

    private static String pluginsDirFlag() {
        return "--plugins-dir=" + directory.resolve("plugins");
    }

    private static Path auditLog(String memberName) {
        return directory.resolve(memberName + "-audit.log");
    }

    private static String jwtFlag() throws IOException {
        Path key = Files.writeString(directory.resolve("jwt.key"), "k".repeat(32));
        return "--auth-token=jwt,sign-method=HS256,priv-key=" + key;
    }

    private static HttpResponse<String> authenticate(Member member, String prefix)
            throws IOException {
        String request = "{\"name\":\"alice\",\"password\":\"%s\"}".formatted(Slapd.PASSWORD);
        return post(member, prefix + "/auth/authenticate", "", request);
    }

    private static String login(Member member, String prefix) throws IOException {
        String response = authenticate(member, prefix).body();
        Matcher token = Pattern.compile("\"token\":\"([^\"]+)\"").matcher(response);
        assertTrue(token.find(), () -> response + member.diagnostics());
        return token.group(1);
    }

    private static HttpResponse<String> post(
            Member member, String path, String authorization, String body) throws IOException {
        var request =
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + member.clientPort() + path))
                        .header("X-Quorate-Console", "1")
                        .header("Sec-Fetch-Site", "same-origin")
                        .POST(HttpRequest.BodyPublishers.ofString(body));
        if (!authorization.isEmpty()) request.header("Authorization", authorization);
        try {
            return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static Exec.Result etcdctl(Path etcdctl, String endpointFlag, String... args) {
        List<String> command =
                new ArrayList<>(
                        List.of(endpointFlag, "--dial-timeout=30s", "--command-timeout=30s"));
        command.addAll(List.of(args));
        return run(etcdctl, command.toArray(String[]::new));
    }

    private static Exec.Result run(Path program, String... args) {
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(List.of(args));
        return Exec.run(command, Map.of(), "");
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }

    private static void assertDenied(Exec.Result result) {
        result.assertFails("permission denied");
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }
}
