package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.JsonReader;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.SupportArchives;
import io.quorate.plugin.oidc.TestIssuer;
import io.quorate.plugin.s3.SeaweedFs;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Tests the console with other kinds of members and logins, and with a large store. */
@Tag("nightly")
final class ConsoleDeploymentsIT extends ConsoleFixture {
    @Test
    void memberThatIsBehindOrCutOffSaysSo() {
        var cluster = new Cluster(members, Binaries.quorate());
        Member leader =
                cluster.withMember("m1").withMember("m2").withMember("m3").start().awaitLeader();
        Member follower = cluster.anyMemberExcept(leader);
        open(follower, "watch").awaitText(".badge", "live");
        follower.pause();
        new JsonClient(leader).putKeys("/k/%04d", 1500, 10);
        browser.awaitText(".badge", "reconnecting").awaitText("This member does not respond");
        follower.resume();
        browser.awaitText("1,500 changes").awaitText(".badge", "live");
        // A follower catches up too quickly for the page to see it lag.
        interceptRequests(
                "(send, url, options) => url === 'heartbeat' && !window.isCaughtUp ? new Response(JSON.stringify({ hasLeader: true, lagging: true })) : send(url, options)");
        browser.awaitText("This member lags behind the cluster").eval("window.isCaughtUp = true");

        List<Member> others =
                Stream.of("m1", "m2", "m3")
                        .map(cluster::member)
                        .filter(member -> !member.equals(follower))
                        .toList();
        others.forEach(Member::pause);
        browser.awaitText("has no leader, so this screen may be out of date");
        browser.click("Maintenance")
                .click("Snapshot…")
                .click("Download")
                .awaitText("dialog", "quorum");
        others.forEach(Member::resume);
        cluster.awaitLeader();

        Member learner = cluster.addLearner("m4");
        learner.start();
        enableAuth(leader);
        open(learner, "cluster");
        submitLogin("root", PASSWORD).awaitText("Open the console of a voting member");

        open(follower, "cluster").awaitText("Log in to");
        others.forEach(Member::kill);
        submitLogin("root", PASSWORD).awaitText(".login", "quorum");
        assertFalse(browser.text(".login").contains("may still be applied"));
    }

    @Test
    void etcdMemberIsShownAsReachable() {
        var cluster = new Cluster(members, Binaries.quorate());
        cluster.withMember("m1", "--transport=rafthttp")
                .withMember("m2")
                .member("m2")
                .withExecutable(Binaries.etcd37());
        open(cluster.start().member("m1"), "cluster")
                .awaitText("2 of 2")
                .awaitText("tr:nth-child(2)", "etcd 3.7")
                .awaitText("Healthy");

        // etcd cannot apply a logout, so it must not get one.
        JsonClient root = enableAuth(cluster.member("m1"));
        open(cluster.member("m1"), "cluster");
        logIn("alice").click("Log out").awaitText("Only this member has revoked the token");
        root.put("k", "v");
        assertEquals(
                Optional.of("v"),
                new JsonClient(cluster.member("m2")).logIn("root", PASSWORD).get("k"));
    }

    @Test
    void singleSignOnUsersAreKeptApartAndPluginSettingsAreMasked() throws Exception {
        Path directory = members.newDirectory("sso");
        String pluginsDir =
                installPlugin(directory, "distribution/plugins/oidc/target/plugin/oidc");
        try (var issuer = new TestIssuer(directory)) {
            Member member =
                    members.create(
                            "m",
                            Binaries.quorate(),
                            pluginsDir,
                            "--bcrypt-cost=4",
                            "--authentication-plugin=oidc",
                            "--authentication-timeout=30s");
            issuer.settings()
                    .forEach((key, value) ->
                            member.addFlags("--authentication-setting=oidc." + key + "=" + value));
            member.start();
            Wait.until(() -> member.metric("quorate_cluster_protocol_version") >= 3);
            enableAuth(member).put("/secret", "only for root");

            open(member, "support");
            submitLogin("oidc", issuer.token("olga", "operators"))
                    .awaitText("footer", "olga")
                    .click("Download support archive");
            String archive = SupportArchives.read(browser.awaitDownload("support.zip")).toString();
            Files.delete(browser.awaitDownload("support.zip"));
            // The plugin declares none of its settings as secret.
            issuer.settings()
                    .forEach((key, value) ->
                            assertTrue(archive.contains("oidc." + key + "=" + value), key));

            browser.click("Keys")
                    .click("/secret")
                    .awaitText(".value", "only for root")
                    .click("Log out");
            submitLogin("oidc", issuer.token("dave", "developers"))
                    .awaitText("footer", "dave")
                    .awaitText("permission denied");
            assertFalse(browser.text("body").contains("only for root"));
            browser.click("Users & roles").awaitText(".account", "dave");
            assertEquals("", browser.text("main button"));
        }
    }

    @Test
    void s3BackupIsShownAndItsCredentialsAreNotInTheSupportArchive() throws IOException {
        Path directory = members.newDirectory("s3");
        String pluginsDir = installPlugin(directory, "backends/backup-s3/target/plugin/s3");
        try (SeaweedFs s3 = SeaweedFs.start(directory)) {
            s3.createBucket("backups");
            Member member =
                    members.create(
                            "m",
                            Binaries.quorate(),
                            pluginsDir,
                            "--backup-url=s3://backups/cluster");
            member.withEnv("AWS_REGION", "us-east-1").withEnv("AWS_EC2_METADATA_DISABLED", "true");
            s3.settings()
                    .forEach((key, value) ->
                            member.addFlags("--backup-setting=s3." + key + "=" + value));
            member.start();
            long revision = new JsonClient(member).put("key", "v");
            open(member, "cluster").awaitText("up to date").awaitText("Last revision " + revision);

            browser.click("Support")
                    .awaitText("s3://backups/cluster")
                    .click("Download support archive");
            Path file = browser.awaitDownload("support.zip");
            String archive = SupportArchives.read(file).toString();
            Files.delete(file);
            assertTrue(archive.contains("s3.endpoint=" + s3.endpoint()), archive);
            assertFalse((archive + browser.text("main")).contains(SeaweedFs.SECRET_KEY));
            member.stop();
        }
    }

    /** Chromium takes a client certificate only from the host's settings, so this uses the JDK. */
    @Test
    void clientCertificateOpensTheConsoleButDoesNotLogIn() throws Exception {
        var certificates = new Certificates(members.newDirectory("tls"));
        certificates.issueForJdk("server");
        certificates.issueForJdk("root");
        Member member = members.start("m", Binaries.quorate(), "--bcrypt-cost=4");
        enableAuth(member);
        member.stop();
        String url = "https://" + member.endpoint();
        member.addFlags(
                        "--listen-client-urls=" + url,
                        "--advertise-client-urls=" + url,
                        "--cert-file=" + certificates.certificate("server"),
                        "--key-file=" + certificates.key("server"),
                        "--trusted-ca-file=" + certificates.ca(),
                        "--client-cert-auth")
                .start();

        try (var anonymous =
                        HttpClient.newBuilder()
                                .sslContext(certificates.clientSslContext())
                                .build();
                var http =
                        HttpClient.newBuilder()
                                .sslContext(certificates.sslContext("root"))
                                .build()) {
            assertThrows(
                    IOException.class, () -> post(anonymous, url + "/console/heartbeat", "{}", ""));
            assertEquals(401, post(http, url + "/console/query/session", "{}", "").statusCode());
            assertTrue(
                    post(http, url + "/console/v3/kv/range", "{\"key\":\"YQ==\"}", "")
                            .body()
                            .contains("user name is empty"));
            String login =
                    post(
                                    http,
                                    url + "/console/v3/auth/authenticate",
                                    "{\"name\":\"alice\",\"password\":\"" + PASSWORD + "\"}",
                                    "")
                            .body();
            String token = (String) ((Map<?, ?>) JsonReader.parse(login)).get("token");
            assertTrue(
                    post(http, url + "/console/query/session", "{}", token)
                            .body()
                            .contains("\"user\":\"alice\""));
        }
    }

    private static HttpResponse<String> post(HttpClient http, String url, String body, String token)
            throws Exception {
        var request =
                HttpRequest.newBuilder(URI.create(url))
                        .headers("X-Quorate-Console", "1", "Sec-Fetch-Site", "same-origin");
        if (!token.isEmpty()) request.header("Authorization", token);
        return http.send(
                request.POST(HttpRequest.BodyPublishers.ofString(body)).build(),
                HttpResponse.BodyHandlers.ofString());
    }

    /** Prints how long each screen takes, without asserting on it. */
    @Test
    void screensWorkWithManyKeysLocksAndLeases() throws Exception {
        Member member = members.create("m", Binaries.quorate()).withProductionJit();
        member.start();
        var client = new JsonClient(member);
        client.putKeys("/a/%06d", 60_000, 50);
        client.putKeys("/b/%06d", 40_000, 100);
        try (var threads = Executors.newFixedThreadPool(16)) {
            List<Future<?>> locks = new ArrayList<>();
            IntStream.rangeClosed(1, 10_000)
                    .forEach(lease ->
                            locks.add(
                                    threads.submit(() -> {
                                        client.grantLease(lease);
                                        client.put(
                                                "/locks/n%05d/%x".formatted(lease, lease),
                                                "",
                                                lease);
                                    })));
            for (Future<?> lock : locks) lock.get();
        }
        client.put("/locks/n10000/1", "", 1);
        for (int i = 0; i < 100; i++) client.put("/a/%06d".formatted(i * 599), "v".repeat(400_000));

        time("cluster", () -> open(member, "cluster").awaitText("Healthy"));
        time(
                "a key in the tree",
                () ->
                        open(member, "keys=/b/039999")
                                .awaitText(".tree [aria-current=true]", "039999"));
        time("search", () -> browser.type(SEARCH, "n09999").awaitText("1 result in 110,001 keys"));
        time(
                "prefixes",
                () ->
                        open(member, "prefixes")
                                .awaitText("tr:first-child", "/a/ 60,000 keys 41.5 MiB"));
        time(
                "prefixes of keys",
                () -> browser.click("/a/").awaitText("Not shown: 59,900 of 60,000 keys"));
        time(
                "writes",
                () ->
                        open(member, "prefixes")
                                .click("Writes")
                                .awaitText("tr:first-child", "/locks/ 9,900 changes"));
        time(
                "locks and leases",
                () ->
                        open(member, "leases")
                                .awaitText("h2", "/locks/n10000")
                                .awaitText("1 h 0 min"));
        time(
                "a lease by key",
                () -> browser.type(SEARCH, "n09999").awaitText("tr:only-child", "270f"));
        time(
                "maintenance",
                () ->
                        open(member, "maintenance")
                                .click("Compaction…")
                                .awaitText("dialog", "Compact"));
        time(
                "support",
                () ->
                        open(member, "support")
                                .click("Download support archive")
                                .awaitDownload("support.zip"));
        Files.delete(browser.awaitDownload("support.zip"));
        open(member, "watch").awaitText(".badge", "live");
        client.delete("/b/", "/b0");
        time("watch", () -> browser.awaitText("40,000 changes"));
    }

    private static void time(String label, Runnable step) {
        long start = System.nanoTime();
        step.run();
        System.out.println(
                "console: " + label + ": " + (System.nanoTime() - start) / 1_000_000 + " ms");
    }
}
