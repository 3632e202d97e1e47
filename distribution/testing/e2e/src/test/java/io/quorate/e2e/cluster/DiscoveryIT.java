package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tests that a Quorate member and an upstream etcd member compute the same cluster ID from the peer
 * URLs and the token, whether Quorate or etcd hosts the discovery service.
 */
@Tag("ci")
final class DiscoveryIT {
    private static final String STARTING_MESSAGE = "starting local member";
    private static final Pattern CLUSTER_ID = Pattern.compile("\"cluster-id\":\"([0-9a-f]+)\"");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("D3-01")
    @Tag("D3-03")
    void v3DiscoveryHostedByEtcd() {
        verifyV3Discovery(members.start("service", Binaries.etcd37()));
    }

    @Test
    @Tag("D3-01")
    @Tag("D3-03")
    void v3DiscoveryHostedByQuorate() {
        verifyV3Discovery(members.start("service", Binaries.quorate()));
    }

    @Test
    @Tag("FL-44")
    @Tag("FL-45")
    void v3DiscoveryUsesMutualTls() throws Exception {
        Certificates certificates = new Certificates(members.newDirectory("certificates"));
        certificates.issue("member");
        String certificate = certificates.certificate("member");
        String key = certificates.key("member");
        Member service =
                members.create(
                                "service",
                                Binaries.etcd37(),
                                "--cert-file=" + certificate,
                                "--key-file=" + key,
                                "--trusted-ca-file=" + certificates.ca(),
                                "--client-cert-auth",
                                "--peer-auto-tls")
                        .withTls();
        service.start();
        Map<String, String> trustFlagByToken =
                Map.of(
                        "verified",
                        "--discovery-cacert=" + certificates.ca(),
                        "unverified",
                        "--discovery-insecure-skip-tls-verify");
        trustFlagByToken.forEach((token, trustFlag) -> {
            List<String> setClusterSize =
                    List.of(
                            Binaries.etcdctl37().toString(),
                            "--endpoints=" + service.endpoint(),
                            "--cacert=" + certificates.ca(),
                            "--cert=" + certificate,
                            "--key=" + key,
                            "put",
                            "/_etcd/registry/" + token + "/_config/size",
                            "1");
            assertEquals("OK\n", Exec.runEtcdctl(setClusterSize, Map.of(), "").stdout());
            members.create(
                            token,
                            Binaries.quorate(),
                            "--name=" + token,
                            "--discovery-token=" + token,
                            "--discovery-endpoints=" + service.endpoint(),
                            "--discovery-cert=" + certificate,
                            "--discovery-key=" + key,
                            trustFlag)
                    .asClusterMember()
                    .start();
        });
    }

    private void verifyV3Discovery(Member service) {
        String endpoints = "--endpoints=" + service.endpoint();
        List<String> setClusterSize =
                List.of(
                        Binaries.quorateEtcdctl().toString(),
                        endpoints,
                        "put",
                        "/_etcd/registry/test-token/_config/size",
                        "2");
        assertEquals("OK\n", Exec.runEtcdctl(setClusterSize, Map.of(), "").stdout());
        assertSameClusterId(
                members.create("etcd", Binaries.etcd37()),
                "--discovery-token=test-token",
                "--discovery-endpoints=http://" + service.endpoint());
    }

    @Test
    @Tag("DS-08")
    @Tag("DS-09")
    void v2DiscoveryHostedByEtcd() throws Exception {
        Member service = members.start("service", Binaries.etcd34(), "--enable-v2");
        String discoveryUrl = "http://" + service.endpoint() + "/v2/keys/discovery/test-token";
        HttpRequest setClusterSize =
                HttpRequest.newBuilder(URI.create(discoveryUrl + "/_config/size"))
                        .header("Content-Type", "application/x-www-form-urlencoded")
                        .PUT(BodyPublishers.ofString("value=2"))
                        .build();
        assertEquals(201, send(setClusterSize).statusCode());
        assertSameClusterId(
                members.create("etcd", Binaries.etcd34(), "--logger=zap"),
                "--discovery=" + discoveryUrl);
    }

    /** The service has a certificate of a private CA, which the members trust as a system root. */
    @Test
    @Tag("SD-11")
    @Tag("SD-12")
    void v2DiscoveryHostedByQuorateOverHttps() throws Exception {
        Certificates certificates = new Certificates(members.newDirectory("keys"));
        certificates.issue("service");
        Member service =
                members.create(
                                "service",
                                Binaries.quorate(),
                                "--enable-v2",
                                "--peer-auto-tls",
                                "--cert-file=" + certificates.certificate("service"),
                                "--key-file=" + certificates.key("service"))
                        .withTls();
        service.start();
        String url =
                "https://localhost:%d/v2/keys/discovery/6c007a14875d53d9bf0ef5a6fc0257c817f0fb83"
                        .formatted(service.clientPort());
        List<String> setClusterSize =
                List.of(
                        "curl",
                        "-fsS",
                        "--cacert",
                        certificates.ca(),
                        "-X",
                        "PUT",
                        url + "/_config/size",
                        "-d",
                        "value=1");
        assertEquals("", Exec.run(setClusterSize, Map.of(), "").stderr());

        Member member =
                members.create("infra0", Binaries.quorate(), "--name=infra0", "--discovery", url)
                        .asClusterMember()
                        .withEnv("SSL_CERT_FILE", certificates.ca());
        member.start();

        List<String> listRegistrations =
                List.of("curl", "-fsS", "--cacert", certificates.ca(), url);
        String registrations = Exec.run(listRegistrations, Map.of(), "").stdout();
        assertTrue(registrations.contains("infra0=" + member.peerUrl()), registrations);
    }

    /**
     * Uses {@code etcd discovery start}, as a network without access to the public discovery
     * service would.
     */
    @Test
    @Tag("DS-10")
    @Tag("DS-11")
    @Tag("SD-13")
    @Tag("SD-14")
    void v2DiscoveryHostedByBuiltInRegistry() throws Exception {
        Path script = members.newDirectory("start").resolve("start");
        Files.writeString(
                script, "#!/bin/sh\nexec " + Binaries.quorate() + " discovery start \"$@\"\n");
        assertTrue(script.toFile().setExecutable(true));
        Member service = members.start("service", script);
        URI newTokenUrl = URI.create("http://" + service.endpoint() + "/new?size=2");
        String discoveryUrl = send(HttpRequest.newBuilder(newTokenUrl).build()).body();
        assertTrue(
                discoveryUrl.matches("http://" + service.endpoint() + "/[0-9a-f]{32}"),
                discoveryUrl);
        assertSameClusterId(
                members.create("etcd", Binaries.etcd34(), "--logger=zap"),
                "--discovery=" + discoveryUrl);
    }

    private static java.net.http.HttpResponse<String> send(HttpRequest request)
            throws IOException, InterruptedException {
        try (HttpClient client = HttpClient.newHttpClient()) {
            return client.send(request, BodyHandlers.ofString());
        }
    }

    private void assertSameClusterId(Member etcdMember, String... flags) {
        List<Member> clusterMembers =
                List.of(members.create("quorate", Binaries.quorate()), etcdMember);
        List<CompletableFuture<String>> startLogLines = new ArrayList<>();
        for (Member member : clusterMembers) {
            startLogLines.add(
                    member.asClusterMember()
                            .addFlags("--name=" + member.name())
                            .addFlags(flags)
                            .whenLogged(STARTING_MESSAGE));
            member.launch();
        }
        List<String> clusterIds = new ArrayList<>();
        for (int i = 0; i < clusterMembers.size(); i++) {
            clusterMembers.get(i).await(startLogLines.get(i));
            Matcher clusterIdMatcher = CLUSTER_ID.matcher(startLogLines.get(i).join());
            assertTrue(clusterIdMatcher.find(), clusterMembers.get(i)::diagnostics);
            clusterIds.add(clusterIdMatcher.group(1));
        }
        assertEquals(clusterIds.getFirst(), clusterIds.getLast());
    }
}
