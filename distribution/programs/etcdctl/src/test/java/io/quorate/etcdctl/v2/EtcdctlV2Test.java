package io.quorate.etcdctl.v2;

import static io.quorate.etcdctl.v2.FakeMember.okResponse;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.terminal.Terminal;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/**
 * Tests argument errors against the messages of etcdctl 3.4, and the handling of abnormal
 * responses. The end-to-end tests compare this tool with etcd's etcdctl.
 */
final class EtcdctlV2Test {
    /** For commands with several requests: only the first has a long timeout by default. */
    private static final String LONG_TIMEOUTS = "--timeout 1m --total-timeout 1m ";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    private int run(String endpoints, String line) {
        out.reset();
        err.reset();
        var terminal = new Terminal(new ByteArrayInputStream(new byte[0]), out, err);
        Map<String, String> environment = Map.of("ETCDCTL_ENDPOINTS", endpoints);
        return EtcdctlV2.run(terminal, environment, List.of(line.split(" ")));
    }

    private String out() {
        return Latin1Strings.decodeUtf8(Latin1Strings.of(out.toByteArray()));
    }

    private String err() {
        return Latin1Strings.decodeUtf8(Latin1Strings.of(err.toByteArray()));
    }

    @ParameterizedTest
    @Tag("C2-01")
    @Tag("C2-22")
    @Tag("C2-25")
    @CsvSource(
            delimiter = '|',
            value = {
                "list|3|No help topic for 'list'",
                "remove x|3|No help topic for 'remove'",
                "member remvoe|3|No help topic for 'remvoe'",
                "set --ttl x /a 1|1|invalid value \"x\" for flag -ttl: parse error",
                "get /a --quorum=maybe|1|invalid boolean value \"maybe\" for -quorum: parse error",
                "set --nope /a 1|1|flag provided but not defined: -nope",
                "--timeout 2w get /a|1|invalid value \"2w\" for flag -timeout: parse error; expected a duration with the units ns, us, ms, s, m or h, such as 336h for 2w",
                "--cert-file /nowhere get /a|1|KeyFile and CertFile must both be present[key: ,"
                        + " cert: /nowhere]",
                "--ca-file /nowhere get /a|1|open /nowhere: no such file or directory",
                "--endpoints http:// get /a|1|parse \"http://\": not a URL such as"
                        + " http://127.0.0.1:2379",
                "member list x|1|No arguments accepted",
                "member add n|1|Provide a name and a single member peerURL",
                "member remove|1|Provide a single member ID",
                "user add|1|Please provide a username",
                "user grant alice|1|No roles specified; please use `--roles`",
                "role grant r|1|No path specified; please use `--path`",
                "role grant r --path a/../b --read|1|Not canonical path; please use `--path=/b`",
                "role grant r --path /a|1|Please specify exactly one of --read, --write or"
                        + " --readwrite"
            })
    void invalidArgumentsFailWithEtcdctlMessageAndExitCode(String line, int code, String message) {
        assertEquals(code, run("http://127.0.0.1:1", line));
        assertEquals(message + "\n", err());
    }

    @ParameterizedTest
    @Tag("CT-04")
    @CsvSource({
        "set /message Hello, true",
        "--endpoints http://a:1 ls --recursive, true",
        "cluster-health, true",
        "--output=json get foo, true",
        "--no-sync -C http://a:1 member list, true",
        "get /message, false",
        "--endpoints=a:1 --debug member list, false",
        "--endpoints set get foo, false",
        "put set ls, false",
        "--cacert ca.pem ls, false",
        "--ca-file ca.pem auth enable, false",
        "-u root:pw user add alice, false"
    })
    void onlyCommandLinesThatV3RejectsSelectV2(String line, boolean v2) {
        assertEquals(v2, EtcdctlV2.isV2Only(List.of(line.split(" "))));
    }

    @Test
    @Tag("C2-02")
    void requestsGoToAdvertisedClientUrls() {
        String eventJson = "{\"action\":\"get\",\"node\":{\"key\":\"/a\",\"value\":\"1\"}}";
        try (var advertisedMember = new FakeMember(request -> okResponse(eventJson));
                var seedMember =
                        new FakeMember(
                                request -> okResponse(membersJson(advertisedMember.url())))) {
            assertEquals(0, run(seedMember.url(), LONG_TIMEOUTS + "get /a"), this::err);
            assertEquals("1\n", out());
            assertEquals(List.of("GET /v2/members"), seedMember.requests());
            assertEquals(
                    List.of("GET /v2/keys/a?quorum=false&recursive=false&sorted=false"),
                    advertisedMember.requests());
            assertEquals(4, run(seedMember.url(), "--no-sync get /a"), this::out);
            assertTrue(err().startsWith("Error:  client: response is invalid json."), err());
        }
    }

    private static String membersJson(String url) {
        return "{\"members\":[{\"id\":\"1\",\"name\":\"m\",\"peerURLs\":[],\"clientURLs\":[\"%s\"]}]}"
                .formatted(url);
    }

    @Test
    @Tag("C2-16")
    void memberAddPrintsStartupVariables() {
        String addedMemberJson =
                "{\"id\":\"b\",\"name\":\"\",\"peerURLs\":[\"http://n:1\"],\"clientURLs\":[]}";
        String existingMemberJson =
                "{\"id\":\"a\",\"name\":\"m\",\"peerURLs\":[\"http://o:1\"],\"clientURLs\":[]}";
        String listResponse =
                okResponse("{\"members\":[" + existingMemberJson + "," + addedMemberJson + "]}");
        try (var member =
                new FakeMember(request ->
                        request.startsWith("POST")
                                ? okResponse(addedMemberJson).replace("200 OK", "201 Created")
                                : listResponse)) {
            String line = LONG_TIMEOUTS + "--no-sync member add new http://n:1";
            assertEquals(0, run(member.url(), line), this::err);
            assertEquals(
                    """
                    Added member named new with ID b to cluster

                    ETCD_NAME="new"
                    ETCD_INITIAL_CLUSTER="m=http://o:1,new=http://n:1"
                    ETCD_INITIAL_CLUSTER_STATE="existing"
                    """,
                    out());
            assertEquals(
                    "POST /v2/members {\"peerURLs\":[\"http://n:1\"]}",
                    member.requests().getFirst());
        }
    }

    @Test
    @Tag("C2-17")
    void memberRemoveDeletesMemberById() {
        String listResponse = okResponse("{\"members\":[{\"id\":\"a\",\"name\":\"m\"}]}");
        try (var member =
                new FakeMember(request ->
                        request.startsWith("DELETE")
                                ? "HTTP/1.1 204 No Content\r\n\r\n"
                                : listResponse)) {
            assertEquals(
                    0, run(member.url(), LONG_TIMEOUTS + "--no-sync member remove a"), this::err);
            assertEquals("Removed member a from cluster\n", out());
            assertEquals(List.of("GET /v2/members", "DELETE /v2/members/a"), member.requests());
        }
    }

    @Test
    @Tag("C2-19")
    void clusterWithUnstartedMemberIsDegraded() {
        String listJson = "{\"members\":[{\"id\":\"a\",\"clientURLs\":[\"%s\"]},{\"id\":\"b\"}]}";
        try (var healthy = new FakeMember(request -> okResponse("{\"health\":\"true\"}"));
                var seed =
                        new FakeMember(request -> okResponse(listJson.formatted(healthy.url())))) {
            assertEquals(5, run(seed.url(), LONG_TIMEOUTS + "cluster-health"), this::err);
            assertEquals(
                    """
                    member a is healthy: got healthy result from %s
                    member b is unreachable: no available published client urls
                    cluster is degraded
                    """
                            .formatted(healthy.url()),
                    out());
        }
    }

    @ParameterizedTest
    @Tag("C2-01")
    @CsvSource({"--endpoints", "--endpoint", "--peers", "-C"})
    void everyEndpointFlagSelectsTheServer(String flag) {
        String eventJson = "{\"action\":\"get\",\"node\":{\"key\":\"/a\",\"value\":\"1\"}}";
        try (var member = new FakeMember(request -> okResponse(eventJson))) {
            assertEquals(0, run("", flag + " " + member.url() + " --no-sync get /a"), this::err);
            assertEquals("1\n", out());
        }
    }

    /**
     * The member may have applied the request before it disconnected, so a retry could create two
     * keys.
     */
    @Test
    void nonIdempotentRequestIsNotRetried() {
        try (var firstMember = new FakeMember(request -> "");
                var secondMember = new FakeMember(request -> "")) {
            String endpoints = firstMember.url() + "," + secondMember.url();
            assertEquals(4, run(endpoints, "--no-sync mk --in-order /q job"));
            assertEquals("Error:  EOF\n", err());
            assertEquals(1, firstMember.requests().size() + secondMember.requests().size());
            assertEquals(4, run(endpoints, LONG_TIMEOUTS + "--no-sync get /q"));
            assertEquals(3, firstMember.requests().size() + secondMember.requests().size());
            assertTrue(err().contains("; error #1: EOF\n"), err());
        }
    }

    @Test
    void chunkedResponseIsDecodedAndTruncatedOrMalformedResponseFails() {
        String responseHeaders = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
        String firstChunk = chunk("{\"action\":\"get\",\"node\":{\"k");
        String lastChunk = chunk("ey\":\"/a\",\"value\":\"\u00fc\"}}\n") + "0\r\n\r\n";
        try (var completeMember =
                        new FakeMember(request -> responseHeaders + firstChunk + lastChunk);
                var truncatingMember = new FakeMember(request -> responseHeaders + firstChunk);
                var nonHttpMember = new FakeMember(request -> "SSH-2.0-OpenSSH_9.2\r\n")) {
            assertEquals(0, run(completeMember.url(), "--no-sync get /a"), this::err);
            assertEquals("\u00fc\n", out());
            assertEquals(4, run(truncatingMember.url(), "--no-sync get /a"));
            assertTrue(err().contains("error #0: EOF\n"), err());
            assertEquals(4, run(nonHttpMember.url(), "--no-sync get /a"));
            assertTrue(err().contains("malformed HTTP response \"SSH-2.0-OpenSSH_9.2\""), err());
        }
    }

    private static String chunk(String text) {
        int length = text.getBytes(StandardCharsets.UTF_8).length;
        return Integer.toHexString(length) + ";x=y\r\n" + text + "\r\n";
    }

    @Test
    @Tag("C2-13")
    void watchResumesAfterLastSeenIndex() {
        try (var member =
                new FakeMember(request ->
                        request.contains("waitIndex=0")
                                ? "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"
                                : okResponse(
                                        "{\"action\":\"set\",\"node\":{\"key\":\"/d\",\"dir\":%s,\"modifiedIndex\":7}}"
                                                .formatted(request.endsWith("waitIndex=6"))))) {
            assertEquals(0, run(member.url(), "--no-sync watch -r --after-index 5 /d"), this::err);
            assertEquals("[set] /d\n\n", out());
            assertEquals(
                    List.of(
                            "GET /v2/keys/d?recursive=true&wait=true&waitIndex=6",
                            "GET /v2/keys/d?recursive=true&wait=true&waitIndex=8"),
                    member.requests());
        }
    }
}
