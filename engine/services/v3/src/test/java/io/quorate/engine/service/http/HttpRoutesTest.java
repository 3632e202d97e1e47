package io.quorate.engine.service.http;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.server.HttpListener;
import io.quorate.api.http.server.http2.GrpcEndpoint;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.service.http.WireClient.Response;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.DowngradeInfo;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.zip.GZIPInputStream;

/** Tests the HTTP endpoints, comparing complete responses with those of etcd 3.7.3. */
@ParameterizedClass
@EnumSource(WireClient.class)
class HttpRoutesTest {
    private static final Map<String, String> CORS_HEADERS =
            Map.of(
                    "access-control-allow-headers", "accept, content-type, authorization",
                    "access-control-allow-methods", "POST, GET, OPTIONS, PUT, DELETE",
                    "access-control-allow-origin", "*");
    private static final Map<String, String> PLAIN_TEXT_HEADERS =
            Map.of("content-type", "text/plain; charset=utf-8");
    private static final Map<String, String> NO_SNIFF_HEADERS =
            Map.of(
                    "content-type", "text/plain; charset=utf-8",
                    "x-content-type-options", "nosniff");
    private static final String HEALTHY_BODY = "{\"health\":\"true\",\"reason\":\"\"}";

    private final TestMember member = new TestMember().awaitReady();
    private final Node node = member.node;
    private final MetricRegistry metrics = member.metrics;
    private final WireClient client;
    private HttpListener listener;
    private GrpcEndpoint http2;

    HttpRoutesTest(WireClient client) {
        this.client = client;
    }

    @AfterEach
    void stop() {
        http2.close();
        listener.close();
        member.close();
        member.assertNoFailure();
    }

    @Test
    @Tag("HT-01")
    @Tag("HT-19")
    @Tag("SD-77")
    void versionReportsServerClusterAndStorage() throws Exception {
        serveClientRoutes();
        assertResponse(
                get("/version"),
                200,
                Map.of("content-type", "application/json"),
                "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\",\"storage\":\"%s\"}"
                        .formatted(
                                ServerVersion.ETCD, ServerVersion.CLUSTER, ServerVersion.CLUSTER));
    }

    @Test
    @Tag("HT-04")
    @Tag("HT-05")
    @Tag("HT-09")
    void alarmsFailHealthUnlessExcluded() throws Exception {
        serveClientRoutes();
        raiseAlarm(6, Alarm.NOSPACE);
        assertUnhealthy("/health", "ALARM NOSPACE");
        assertUnhealthy("/health?serializable=true", "ALARM NOSPACE");
        assertResponse(get("/health?exclude=NOSPACE"), 200, PLAIN_TEXT_HEADERS, HEALTHY_BODY);
        assertResponse(get("/readyz"), 200, NO_SNIFF_HEADERS, "ok\n");

        raiseAlarm(5, Alarm.CORRUPT);
        raiseAlarm(7, 7);
        assertUnhealthy("/health", "ALARM NOSPACE");
        assertUnhealthy("/health?exclude=NOSPACE&exclude=", "ALARM CORRUPT");
        assertUnhealthy("/health?exclude=NOSPACE&exclude=CORRUPT", "ALARM UNKNOWN");
        assertResponse(
                get("/health?exclude=NOSPACE&exclude=CORRUPT&exclude=7"),
                200,
                PLAIN_TEXT_HEADERS,
                HEALTHY_BODY);
        assertResponse(
                get("/readyz"),
                503,
                NO_SNIFF_HEADERS,
                "[-]data_corruption failed: alarm activated: CORRUPT\n"
                        + "[+]serializable_read ok\n"
                        + "[+]linearizable_read ok\n"
                        + "[+]non_learner ok\n[+]voter_connections ok\n\n");
        assertResponse(get("/readyz?exclude=data_corruption"), 200, NO_SNIFF_HEADERS, "ok\n");
        assertResponse(get("/livez"), 200, NO_SNIFF_HEADERS, "ok\n");
    }

    @Test
    @Tag("HT-08")
    void stalledMemberFailsAllHealthChecks() throws Exception {
        serveClientRoutes();
        assertEquals(200, get("/livez").statusCode());
        // No tick is handled while the clock advances, as if the Raft thread were blocked.
        member.advanceClockWithoutTick(node.cluster().requestTimeout().plusNanos(1));
        assertResponse(
                get("/livez"),
                503,
                NO_SNIFF_HEADERS,
                "[-]serializable_read failed: the Raft loop is stalled\n\n");
        assertEquals(503, get("/readyz").statusCode());
        assertUnhealthy("/health", "RANGE ERROR:the Raft loop is stalled");
        assertUnhealthy("/health?serializable=true", "RANGE ERROR:the Raft loop is stalled");
    }

    private void raiseAlarm(long memberId, int type) {
        node.kv().propose(new Command.RaiseAlarm(new Alarm(memberId, type))).join();
    }

    private void assertUnhealthy(String path, String reason) throws Exception {
        assertResponse(
                get(path),
                503,
                NO_SNIFF_HEADERS,
                "{\"health\":\"false\",\"reason\":\"" + reason + "\"}\n");
    }

    @Test
    @Tag("HT-09")
    @Tag("HT-10")
    @Tag("HT-11")
    @Tag("ME-07")
    @Tag("ME-06")
    void stoppedMemberIsNotReady() throws Exception {
        serveClientRoutes();
        node.close();
        assertResponse(
                get("/readyz?exclude=serializable_read"),
                503,
                NO_SNIFF_HEADERS,
                "[+]data_corruption ok\n"
                        + "[-]linearizable_read failed: etcdserver: server stopped\n"
                        + "[+]non_learner ok\n[+]voter_connections ok\n\n");
        assertEquals(503, get("/readyz/linearizable_read").statusCode());
        assertEquals(200, get("/readyz/non_learner").statusCode());
        assertResponse(
                get("/readyz?exclude=linearizable_read&exclude=serializable_read"),
                200,
                NO_SNIFF_HEADERS,
                "ok\n");
        assertResponse(
                get("/health"),
                503,
                NO_SNIFF_HEADERS,
                "{\"health\":\"false\",\"reason\":\"RANGE ERROR:etcdserver: server stopped\"}\n");
        assertEquals(0, lastReadinessResult("linearizable_read"));
        assertEquals(1, lastReadinessResult("non_learner"));
        Counter errors =
                metrics.counter(
                        "etcd_server_healthchecks_total",
                        "",
                        "name",
                        "linearizable_read",
                        "status",
                        "error",
                        "type",
                        "readyz");
        assertEquals(2, errors.value());
        assertEquals(1, metrics.counter("etcd_server_health_failures", "").value());
    }

    private double lastReadinessResult(String check) {
        return metrics.gauge("etcd_server_healthcheck", "", "name", check, "type", "readyz")
                .value();
    }

    @Test
    @Tag("HT-03")
    @Tag("ME-06")
    void runningMemberIsHealthy() throws Exception {
        serveClientRoutes();
        assertResponse(get("/health"), 200, PLAIN_TEXT_HEADERS, HEALTHY_BODY);
        assertResponse(
                get("/health?exclude=NOSPACE&exclude="), 200, PLAIN_TEXT_HEADERS, HEALTHY_BODY);
        assertResponse(get("/health?serializable=false"), 200, PLAIN_TEXT_HEADERS, HEALTHY_BODY);
        assertMetric("etcd_server_health_success 3\n");
        assertMetric("etcd_server_health_failures 0\n");
    }

    @Test
    @Tag("HT-08")
    @Tag("HT-09")
    @Tag("HT-10")
    @Tag("HT-11")
    @Tag("HT-12")
    void verboseListsIndividualChecks() throws Exception {
        serveClientRoutes();
        assertResponse(get("/livez"), 200, NO_SNIFF_HEADERS, "ok\n");
        assertResponse(
                get("/livez?verbose"), 200, NO_SNIFF_HEADERS, "[+]serializable_read ok\nok\n");
        assertResponse(get("/livez/serializable_read"), 200, NO_SNIFF_HEADERS, "ok\n");
        assertResponse(
                get("/livez?exclude=serializable_read&verbose"), 200, NO_SNIFF_HEADERS, "ok\n");
        assertResponse(
                get("/readyz?verbose&exclude=data_corruption&exclude=unknown"),
                200,
                NO_SNIFF_HEADERS,
                "[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\n[+]voter_connections ok\nok\n");
        assertResponse(
                get("/readyz/linearizable_read?verbose"),
                200,
                NO_SNIFF_HEADERS,
                "[+]linearizable_read ok\nok\n");
    }

    @Test
    @Tag("HT-01")
    @Tag("HT-07")
    void endpointsAllowOnlyGet() throws Exception {
        serveClientRoutes();
        Map<String, String> headers = new TreeMap<>(NO_SNIFF_HEADERS);
        headers.put("allow", "GET");
        for (String path : List.of("/version", "/health", "/livez", "/readyz/non_learner")) {
            for (String method : List.of("POST", "PUT", "DELETE")) {
                assertResponse(send(method, path), 405, headers, "Method Not Allowed\n");
            }
            Response headResponse = send("HEAD", path);
            assertEquals(405, headResponse.statusCode());
            assertEquals("19", headResponse.header("content-length"));
        }
    }

    @Test
    @Tag("HT-17")
    void unknownPathReturnsNotFound() throws Exception {
        serveClientRoutes();
        for (String path :
                List.of("/", "/unknown", "/version/", "/health/", "/livez/unknown", "/metrics/x")) {
            assertResponse(get(path), 404, NO_SNIFF_HEADERS, "404 page not found\n");
        }
        assertResponse(send("POST", "/unknown"), 404, NO_SNIFF_HEADERS, "404 page not found\n");
    }

    @Test
    void malformedTargetOrHostIsRejected() throws Exception {
        serveClientRoutes();
        for (String target : List.of("/health%zz", "/he<alth", "/health?a=%zz", "/health?a=<")) {
            assertEquals(400, get(target).statusCode(), target);
        }
        for (String host : List.of("a<b", "a:port", "[::1", "a/b:1")) {
            assertEquals(400, get("/health", "host", host).statusCode(), host);
        }
        for (String host : List.of("a_b.example", "a:1", "[::1]", "[::1]:2379")) {
            assertEquals(200, get("/health", "host", host).statusCode(), host);
        }
    }

    @Test
    @Tag("HT-19")
    void preflightReturnsCorsHeaders() throws Exception {
        serveClientRoutes();
        assertResponse(send("OPTIONS", "/version"), 200, Map.of(), "");
        assertResponse(send("OPTIONS", "/unknown"), 200, Map.of(), "");
    }

    @Test
    @Tag("HT-19")
    void onlyListedOriginsGetCorsHeaders() throws Exception {
        serveClientRoutes(Set.of("https://good.example"));
        Response allowedResponse = get("/version", "origin", "https://good.example");
        Response deniedResponse = get("/version", "origin", "https://bad.example");
        String allowOriginHeader = "access-control-allow-origin";
        assertEquals("https://good.example", allowedResponse.header(allowOriginHeader));
        assertTrue(allowedResponse.headers().containsKey("access-control-allow-methods"));
        assertFalse(deniedResponse.headers().containsKey(allowOriginHeader));
        assertFalse(deniedResponse.headers().containsKey("access-control-allow-methods"));
        assertEquals(200, deniedResponse.statusCode());
    }

    @Test
    @Tag("HT-13")
    @Tag("ME-39")
    @Tag("ME-40")
    void metricsIncludeMemberAndProcess() throws Exception {
        serveClientRoutes();
        Response response = get("/metrics");
        assertEquals(200, response.statusCode());
        assertEquals(
                "text/plain; version=0.0.4; charset=utf-8; escaping=underscores",
                response.header("content-type"));
        assertTrue(response.body().startsWith("# HELP "), response.body());
        assertTrue(response.body().contains("\netcd_server_has_leader 1\n"), response.body());
        for (String sample :
                List.of(
                        "os_fd_used",
                        "os_fd_limit",
                        "process_cpu_seconds_total",
                        "process_open_fds",
                        "process_max_fds",
                        "process_start_time_seconds",
                        "jvm_threads_current",
                        "jvm_memory_used_bytes{area=\"heap\"}")) {
            assertTrue(sampleValue(response.body(), sample) > 0, sample);
        }
        // These come from /proc.
        if (OS.LINUX.isCurrentOs()) {
            assertTrue(sampleValue(response.body(), "process_resident_memory_bytes") > 0);
            assertTrue(sampleValue(response.body(), "process_virtual_memory_bytes") > 0);
        }
        double startTimeMillis = sampleValue(response.body(), "process_start_time_seconds") * 1000;
        long expected = ProcessHandle.current().info().startInstant().orElseThrow().toEpochMilli();
        assertEquals(expected, startTimeMillis, 60_000);
        assertEquals(200, send("POST", "/metrics").statusCode());
        assertEquals("", send("HEAD", "/metrics").body());
    }

    /**
     * An OpenMetrics request gets the Prometheus text format, as in etcd 3.7, because etcd's metric
     * names are not valid in OpenMetrics.
     */
    @Test
    @Tag("HT-13")
    void openMetricsRequestGetsTextFormat() throws Exception {
        serveClientRoutes();
        Response response = get("/metrics", "accept", "application/openmetrics-text;version=1.0.0");
        assertEquals(
                "text/plain; version=0.0.4; charset=utf-8; escaping=underscores",
                response.header("content-type"));
        assertTrue(response.body().contains("\netcd_server_health_success 0\n"), response.body());
    }

    @Test
    void metricsAreCompressedIfTheClientAcceptsGzip() throws Exception {
        serveClientRoutes();
        var encodings =
                Map.of("gzip", "gzip", "br, GZIP;q=0.5", "gzip", "gzip;q=0.0, br", "", "br", "");
        for (var encoding : encodings.entrySet()) {
            Response response = get("/metrics", "accept-encoding", encoding.getKey());
            String actual = response.header("content-encoding");
            assertEquals(encoding.getValue(), actual, encoding.getKey());
            var raw = new ByteArrayInputStream(response.bytes());
            try (InputStream body = actual.isEmpty() ? raw : new GZIPInputStream(raw)) {
                String text = new String(body.readAllBytes(), StandardCharsets.UTF_8);
                assertTrue(text.contains("\netcd_server_has_leader 1\n"), text);
            }
        }
    }

    @Test
    @Tag("HT-14")
    void debugVarsReportCommandLineMemoryAndRaftStatus() throws Exception {
        serveClientRoutes();
        Response response = get("/debug/vars");
        assertEquals(200, response.statusCode());
        assertEquals("application/json; charset=utf-8", response.header("content-type"));
        String id = Long.toHexString(node.cluster().memberId());
        String raftStatusPattern =
                "\"raft.status\":"
                        + " \\{\"id\":\"%1$s\",\"term\":2,\"vote\":\"%1$s\",\"commit\":\\d+,\"lead\":\"%1$s\",\"raftState\":\"StateLeader\",\"applied\":\\d+,\"progress\":\\{\"%1$s\":\\{\"match\":\\d+,\"next\":\\d+,\"state\":\"StateReplicate\"\\}\\},\"leadtransferee\":\"0\"\\}\n"
                        + "\\}\n";
        String bodyPattern =
                "\\{\n\"cmdline\": \\[\".*\"\\],\n\"file_descriptor_limit\": [1-9]\\d*,\n"
                        + "\"memstats\": \\{\"Alloc\":[1-9]\\d*,.*\\},\n"
                        + raftStatusPattern.formatted(id);
        assertTrue(response.body().matches(bodyPattern), response.body());
    }

    @Test
    @Tag("HT-20")
    void unlistedHostIsRejected() throws Exception {
        HttpRouting.Builder routing = HttpRouting.builder();
        routes(Set.of(), Set.of("db.example", "::1")).addClientRoutes(routing);
        startListener(routing);
        assertEquals("200", statusForHost("db.example"));
        assertEquals("200", statusForHost("db.example:2379"));
        assertEquals("200", statusForHost("[::1]:2379"));
        assertEquals("421", statusForHost("127.0.0.1:" + listener.boundUrl().port()));
        assertEquals("421", statusForHost("evil.example"));
    }

    private String statusForHost(String host) throws Exception {
        Response response = get("/health", "host", host);
        int status = response.statusCode();
        assertEquals(status == 421, response.body().contains("--host-whitelist"), response.body());
        assertEquals(status == 200, response.headers().containsKey("access-control-allow-origin"));
        return Integer.toString(status);
    }

    @Test
    @Tag("HT-22")
    void metricsListenerServesOnlyMetricsAndHealth() throws Exception {
        HttpRouting.Builder routing = HttpRouting.builder();
        routes(Set.of(), Set.of("*")).addMetricsRoutes(routing);
        startListener(routing);
        assertEquals(200, get("/metrics").statusCode());
        assertEquals(200, get("/health").statusCode());
        assertEquals(200, get("/readyz").statusCode());
        assertEquals(404, get("/version").statusCode());
    }

    private HttpRoutes routes(Set<String> corsOrigins, Set<String> hostAllowlist) {
        return new HttpRoutes(
                node.api(),
                new Pipeline(node.api(), RequestPolicies.NONE),
                metrics,
                corsOrigins,
                hostAllowlist,
                List.of("etcd"),
                "memory",
                new HealthChecks(node.api(), metrics, Optional.empty(), Optional::empty));
    }

    private void serveClientRoutes() {
        serveClientRoutes(Set.of());
    }

    private void serveClientRoutes(Set<String> corsOrigins) {
        HttpRouting.Builder routing = HttpRouting.builder();
        routes(corsOrigins, Set.of("*")).addClientRoutes(routing);
        startListener(routing);
    }

    /** A peer listener responds like etcd 3.7.3 and serves no client endpoints. */
    @Test
    @Tag("PE-03")
    @Tag("PE-07")
    @Tag("PE-09")
    @Tag("PE-10")
    @Tag("PE-16")
    void peerListenerServesOnlyPeerEndpoints() throws Exception {
        servePeerRoutes();
        String clusterId = Long.toHexString(node.cluster().clusterId());
        node.kv().propose(putCommand("k", 0)).join();
        Response hashResponse = getWithBody("/members/hashkv", "{\"revision\":2}");
        assertEquals(
                "{\"header\":{\"revision\":2},\"hash\":%d,\"compact_revision\":-1,\"hash_revision\":2}"
                        .formatted(Integer.toUnsignedLong(node.maintenance().hashKv(2).hash())),
                hashResponse.body());
        assertEquals("application/json", hashResponse.header("content-type"));
        assertEquals(clusterId, hashResponse.header("x-etcd-cluster-id"));
        assertEquals(hashResponse.body(), getWithBody("/members/hashkv", "{}").body());
        assertEquals(
                hashResponse.body(), getWithBody("/members/hashkv", "{\"revision\":0}").body());
        assertEquals(hashResponse.body(), get("/members/hashkv?revision=2").body());
        assertStatusAndBody(400, "error unmarshalling request\n", get("/members/hashkv"));
        assertStatusAndBody(
                400, "error unmarshalling request\n", getWithBody("/members/hashkv", "[2]"));
        assertStatusAndBody(
                400,
                "mvcc: required revision is a future revision\n",
                getWithBody("/members/hashkv", "{\"revision\":3}"));
        node.kv().propose(new Command.Compact(2, true)).join();
        assertStatusAndBody(
                400,
                "mvcc: required revision has been compacted\n",
                getWithBody("/members/hashkv", "{\"revision\":1}"));
        assertStatusAndBody(
                412, "cluster ID mismatch\n", get("/members/hashkv", "x-etcd-cluster-id", "77"));
        assertEquals(405, send("POST", "/members/hashkv").statusCode());

        var v2Store = node.state().v2Store();
        String v2Hash =
                "{\"index\":%d,\"hash\":%s}"
                        .formatted(v2Store.index(), Long.toUnsignedString(v2Store.hash().hash()));
        assertEquals(v2Hash, get("/members/hashv2").body());
        assertEquals(v2Hash, get("/members/hashv2?index=" + v2Store.index()).body());
        assertStatusAndBody(
                400, "no hash is recorded for index 99\n", get("/members/hashv2?index=99"));
        assertStatusAndBody(
                400, "no hash is recorded for index x\n", get("/members/hashv2?index=x"));
        assertEquals(405, send("POST", "/members/hashv2").statusCode());

        Response probeResponse = get("/raft/probing");
        assertTrue(
                probeResponse
                        .body()
                        .matches(
                                "\\{\"OK\":true,\"Now\":\"\\d{4}-\\d\\d-\\d\\dT[0-9:.]+(Z|[+-]\\d\\d:\\d\\d)\"}\n"),
                probeResponse.body());
        assertEquals(200, send("POST", "/raft/probing").statusCode());
        Response downgradeResponse = get("/downgrade/enabled");
        assertStatusAndBody(200, "false", downgradeResponse);
        assertEquals("text/plain", downgradeResponse.header("content-type"));
        assertEquals(clusterId, downgradeResponse.header("x-etcd-cluster-id"));
        assertEquals(405, send("POST", "/downgrade/enabled").statusCode());
        node.kv().propose(new Command.Downgrade(new DowngradeInfo(true, "3.6.0"))).join();
        assertStatusAndBody(200, "true", get("/downgrade/enabled"));
        assertEquals(200, get("/version").statusCode());
        for (String path :
                List.of(
                        "/health",
                        "/metrics",
                        "/livez",
                        "/readyz",
                        "/debug/vars",
                        "/v2/keys",
                        "/v3/kv/range",
                        "/members/hashkv/",
                        "/raft/other")) {
            assertStatusAndBody(404, "404 page not found\n", get(path));
        }
        node.close();
        assertStatusAndBody(
                500,
                "failed linearized read: etcdserver: server stopped\n",
                get("/downgrade/enabled"));
    }

    /**
     * The peer port may be reachable by non-members, so it applies the same authorization as the
     * client port.
     */
    @Test
    @Tag("PE-02")
    @Tag("CL-13")
    @Tag("SE-92")
    void promotionRequiresRootTokenWhenAuthIsEnabled() throws Exception {
        servePeerRoutes();
        assertStatusAndBody(404, "membership: ID not found\n", send("POST", "/members/promote/99"));
        assertStatusAndBody(
                404, "member x not found in cluster\n", send("POST", "/members/promote/x"));
        String memberId = Long.toUnsignedString(node.cluster().memberId());
        assertStatusAndBody(
                412,
                "membership: can only promote a learner member\n",
                send("POST", "/members/promote/" + memberId));
        Response getResponse = get("/members/promote/99");
        assertEquals(405, getResponse.statusCode());
        assertEquals("POST", getResponse.header("allow"));

        for (String user : List.of("root", "alice")) {
            node.kv().propose(new AuthCommand.UserAdd(user, "", false)).join();
        }
        node.kv().propose(new AuthCommand.UserGrantRole("root", "root")).join();
        node.kv().propose(new AuthCommand.Enable()).join();
        String errorBody = "{\"message\":\"Internal Server Error\"}";
        Response anonymousResponse = send("POST", "/members/promote/99");
        assertStatusAndBody(500, errorBody, anonymousResponse);
        assertEquals(
                Long.toHexString(node.cluster().clusterId()),
                anonymousResponse.header("x-etcd-cluster-id"));
        assertStatusAndBody(500, errorBody, promoteWithToken("unknown.1"));
        assertStatusAndBody(500, errorBody, promoteWithToken(issueToken("alice")));
        assertStatusAndBody(
                404, "membership: ID not found\n", promoteWithToken(issueToken("root")));
        assertStatusAndBody(
                404,
                "membership: ID not found\n",
                promoteWithToken("Bearer " + issueToken("root")));
    }

    private Response promoteWithToken(String token) throws Exception {
        return send("POST", "/members/promote/99", Map.of("authorization", token), new byte[0]);
    }

    private String issueToken(String user) {
        AuthCommand.Authenticate command = node.auth().tokens().newLoginCommand(user);
        return node.auth()
                .tokens()
                .issueToken(command, (Result.Authenticated) node.kv().propose(command).join());
    }

    private void servePeerRoutes() {
        HttpRouting.Builder routing = HttpRouting.builder();
        routes(Set.of(), Set.of("*")).addPeerRoutes(routing);
        startListener(routing);
    }

    private Response getWithBody(String path, String body) throws Exception {
        return send("GET", path, Map.of(), body.getBytes(StandardCharsets.UTF_8));
    }

    private static void assertStatusAndBody(int status, String text, Response response) {
        assertEquals(text, response.body());
        assertEquals(status, response.statusCode());
    }

    /** The requests and responses are etcd's protobuf messages, written as raw bytes. */
    @Test
    @Tag("LE-09")
    @Tag("LE-11")
    @Tag("PE-08")
    void servesForwardedLeaseRenewalsAndTtlQueries() throws Exception {
        servePeerRoutes();
        node.leases().grant(7, 100).join();
        Response renewResponse = post("/leases", new byte[] {8, 7});
        assertEquals(200, renewResponse.statusCode());
        assertEquals("application/protobuf", renewResponse.header("content-type"));
        assertArrayEquals(new byte[] {16, 7, 24, 100}, renewResponse.bytes());
        node.kv().propose(putCommand("k", 7)).join();
        byte[] ttlResponse = post("/leases/internal", new byte[] {10, 4, 8, 7, 16, 1}).bytes();
        // The remaining TTL varies, so check its range before comparing the rest.
        assertTrue(ttlResponse[7] > 40 && ttlResponse[7] <= 100, Arrays.toString(ttlResponse));
        ttlResponse[7] = 100;
        assertArrayEquals(
                new byte[] {10, 11, 10, 0, 16, 7, 24, 100, 32, 100, 42, 1, 'k'}, ttlResponse);
        assertStatusAndBody(404, "lease not found\n", post("/leases", new byte[] {8, 6}));
        assertStatusAndBody(
                404, "lease not found\n", post("/leases/internal", new byte[] {10, 2, 8, 6}));
        assertStatusAndBody(400, "error unmarshalling request\n", post("/leases", new byte[] {8}));
        assertStatusAndBody(
                413, "request body too large\n", post("/leases", new byte[(64 << 10) + 1]));
        assertEquals(405, send("GET", "/leases").statusCode());
    }

    private static Command putCommand(String key, long lease) {
        byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
        return new Command.Put(bytes, new byte[0], lease);
    }

    private Response post(String path, byte[] body) throws Exception {
        return send("POST", path, Map.of(), body);
    }

    private void startListener(HttpRouting.Builder routing) {
        listener =
                HttpListener.start(
                        MemberUrl.parse("http://127.0.0.1:0"),
                        routing,
                        Optional.empty(),
                        false,
                        config ->
                                http2 =
                                        GrpcEndpoint.install(
                                                config,
                                                List.of(),
                                                Optional.of(HttpHandler.NONE),
                                                GrpcServerSettings.DEFAULTS));
    }

    private Response get(String path) throws Exception {
        return send("GET", path);
    }

    private Response get(String path, String header, String value) throws Exception {
        return send("GET", path, Map.of(header, value), new byte[0]);
    }

    private Response send(String method, String path) throws Exception {
        return send(method, path, Map.of(), new byte[0]);
    }

    private Response send(String method, String path, Map<String, String> headers, byte[] body)
            throws Exception {
        return client.send(listener.boundUrl().port(), method, path, headers, body);
    }

    /** Compares the status, the body and all headers except {@code Date} and {@code Connection}. */
    private static void assertResponse(
            Response response, int status, Map<String, String> headers, String body) {
        assertEquals(body, response.body());
        assertEquals(status, response.statusCode());
        Map<String, String> expected = new TreeMap<>(CORS_HEADERS);
        expected.putAll(headers);
        expected.put("content-length", Integer.toString(body.length()));
        Map<String, String> actual = new TreeMap<>(response.headers());
        assertTrue(actual.remove("date") != null, "missing Date header");
        actual.remove("connection");
        assertEquals(expected, actual);
    }

    private void assertMetric(String sample) {
        assertTrue(member.metricsText().contains(sample), member::metricsText);
    }

    private static double sampleValue(String exposition, String sample) {
        return exposition
                .lines()
                .filter(line -> line.startsWith(sample + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(sample.length() + 1)))
                .findFirst()
                .orElseThrow(() -> new AssertionError(sample + " is not in\n" + exposition));
    }
}
