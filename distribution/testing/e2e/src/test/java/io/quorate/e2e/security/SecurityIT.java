package io.quorate.e2e.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.health.HealthGrpc;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.support.ArchiveRequest;
import io.quorate.api.proto.support.SupportGrpc;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ProxyProcess;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The security guarantees of docs/SECURITY.md, on every API of real processes. */
@Tag("ci")
final class SecurityIT {
    private static final int TIMEOUT_SECONDS = 60;
    private static final String OLD_AUTH_REVISION_ERROR =
            "etcdserver: revision of auth store is old";
    private static final String PUT_JSON = "{\"key\":\"eA==\",\"value\":\"eA==\"}";
    private static final String TXN_JSON = "{\"success\":[{\"request_put\":" + PUT_JSON + "}]}";

    private static final List<MethodDescriptor<?, ?>> ALL_RPCS =
            Stream.of(
                            KVGrpc.getServiceDescriptor(),
                            WatchGrpc.getServiceDescriptor(),
                            LeaseGrpc.getServiceDescriptor(),
                            ClusterGrpc.getServiceDescriptor(),
                            MaintenanceGrpc.getServiceDescriptor(),
                            AuthGrpc.getServiceDescriptor(),
                            LockGrpc.getServiceDescriptor(),
                            ElectionGrpc.getServiceDescriptor(),
                            SupportGrpc.getServiceDescriptor(),
                            HealthGrpc.getServiceDescriptor())
                    .flatMap(service -> service.getMethods().stream())
                    .toList();

    /** RPCs that need no credentials and ignore a token. */
    private static final Set<String> UNAUTHENTICATED_RPCS =
            Set.of(
                    "etcdserverpb.Auth/Authenticate",
                    "grpc.health.v1.Health/Check",
                    "grpc.health.v1.Health/List",
                    "grpc.health.v1.Health/Watch");

    @RegisterExtension final Members members = Members.perTest();
    private final List<AutoCloseable> resources = new ArrayList<>();

    @AfterEach
    void closeResources() throws Exception {
        for (AutoCloseable resource : resources.reversed()) resource.close();
    }

    @Test
    @Tag("CT-02")
    void etcdctlAuthenticatesWithGivenJwtInsteadOfUser() throws Exception {
        Path key = Files.writeString(members.newDirectory("keys").resolve("key"), "k".repeat(32));
        Member member =
                members.start(
                        "m",
                        Binaries.quorate(),
                        "--bcrypt-cost=4",
                        "--auth-token=jwt,sign-method=HS256,ttl=1h,priv-key=" + key);
        enableAuth(member);
        String token = login(member, "root", "pw");

        for (Path etcdctl : List.of(Binaries.etcdctl37(), Binaries.quorateEtcdctl())) {
            List<String> command =
                    List.of(
                            etcdctl.toString(),
                            "--endpoints=" + member.endpoint(),
                            "--command-timeout=60s",
                            "--dial-timeout=60s",
                            "--user=nobody",
                            "put",
                            "k",
                            "v");
            Exec.Result accepted = Exec.run(command, Map.of("ETCDCTL_AUTH_JWT_TOKEN", token), "");
            assertEquals("OK\n", accepted.stdout(), accepted::toString);
            Exec.Result rejected = Exec.run(command, Map.of("ETCDCTL_AUTH_JWT_TOKEN", "x"), "");
            assertEquals(1, rejected.exitCode(), rejected::toString);
            assertContains(
                    "Error: etcdserver: invalid auth token", rejected.stderr(), etcdctl.toString());
        }
    }

    @Test
    @Tag("T18")
    @Tag("FL-76")
    void jwtIssuedBeforeCredentialsChangedIsRejectedByEveryRpc() throws Exception {
        Path key = Files.writeString(members.newDirectory("keys").resolve("key"), "k".repeat(32));
        Member member =
                members.start(
                        "m",
                        Binaries.quorate(),
                        "--bcrypt-cost=4",
                        "--auth-token=jwt,sign-method=HS256,ttl=1h,priv-key=" + key);
        assertEquals(
                servedRpcs(member),
                ALL_RPCS.stream()
                        .map(MethodDescriptor::getFullMethodName)
                        .collect(Collectors.toCollection(TreeSet::new)));
        enableAuth(member);
        String rootToken = login(member, "root", "pw");
        addAdmin(member, "changed", rootToken);
        addAdmin(member, "recreated", rootToken);
        String changedUserToken = login(member, "changed", "pw");
        String recreatedUserToken = login(member, "recreated", "pw");
        List<ManagedChannel> channels = List.of(channel(member.endpoint()), proxyChannel(member));
        List<Rpc<?, ?>> watches = new ArrayList<>();
        for (ManagedChannel channel : channels) {
            watches.add(new Rpc<>(channel, WatchGrpc.getWatchMethod(), "token", changedUserToken));
            assertEquals("OK", watches.getLast().send());
        }

        // An unrelated change must not fail a client that is resuming its watches one by one.
        postExpectingOk(member, "auth/role/add", "{\"name\":\"unrelated\"}", rootToken);
        for (Rpc<?, ?> watch : watches) assertEquals("OK", watch.send());

        postExpectingOk(member, "auth/user/changepw", credentialsJson("changed", "new"), rootToken);
        postExpectingOk(member, "auth/user/delete", "{\"name\":\"recreated\"}", rootToken);
        addAdmin(member, "recreated", rootToken);

        for (Rpc<?, ?> watch : watches) {
            // The member ends the stream by itself, and may refuse this request first.
            String refusal = watch.send();
            assertTrue(
                    refusal.contains(OLD_AUTH_REVISION_ERROR)
                            || refusal.contains("the user or its permissions have changed"),
                    refusal);
        }
        for (String token : List.of(changedUserToken, recreatedUserToken)) {
            for (ManagedChannel channel : channels) {
                for (MethodDescriptor<?, ?> method : rpcsBehind(channel, member)) {
                    String name = method.getFullMethodName();
                    String result = new Rpc<>(channel, method, "token", token).send();
                    assertEquals(
                            !UNAUTHENTICATED_RPCS.contains(name),
                            result.contains(OLD_AUTH_REVISION_ERROR),
                            name + ": " + result);
                }
            }
            String authorization = "Authorization: " + token;
            for (String path : List.of("auth/user/list", "lease/grant", "maintenance/snapshot")) {
                assertContains(OLD_AUTH_REVISION_ERROR, postV3(member, path, "{}", token), path);
            }
            for (String path : List.of("query/support", "v3/maintenance/defragment")) {
                String response =
                        sendHttp(
                                member.clientPort(),
                                "POST /console/" + path,
                                "{}",
                                authorization,
                                "X-Quorate-Console: 1",
                                "Origin: http://" + member.endpoint());
                assertContains(OLD_AUTH_REVISION_ERROR, response, path);
            }
            assertContains(
                    OLD_AUTH_REVISION_ERROR,
                    sendOverWebSocket(member, "auth/user/list", token),
                    "WebSocket");
            assertStatus(401, sendHttp(member.clientPort(), "GET /v2/members", "", authorization));
            assertStatus(
                    500, sendHttp(member.peerPort(), "POST /members/promote/1", "", authorization));
        }
        String freshToken = login(member, "changed", "new");
        postExpectingOk(member, "kv/put", PUT_JSON, freshToken);
        assertStatus(
                404,
                sendHttp(
                        member.peerPort(),
                        "POST /members/promote/1",
                        "",
                        "Authorization: " + freshToken));
    }

    @Test
    void simpleTokenIsNotRestoredByReplayNorAcceptedByLaggingMember() throws Exception {
        Cluster cluster = new Cluster(members, Binaries.quorate());
        List<String> names = List.of("a", "b", "c");
        for (String name : names) {
            cluster.withMember(name, "--bcrypt-cost=4");
        }
        Member leader = cluster.start().awaitLeader();
        Member follower =
                names.stream()
                        .map(cluster::member)
                        .filter(member -> member != leader)
                        .findFirst()
                        .orElseThrow();
        enableAuth(leader);
        String oldToken = login(leader, "root", "pw");
        for (String name : names) {
            postExpectingOk(cluster.member(name), "kv/range", "{\"key\":\"eA==\"}", oldToken);
        }

        // The follower receives the request before it can learn of the password change.
        follower.pause();
        postExpectingOk(leader, "auth/user/changepw", credentialsJson("root", "new"), oldToken);
        try (Socket lateRequestSocket =
                send(
                        follower.clientPort(),
                        "POST /v3/auth/user/add",
                        credentialsJson("late", "pw"),
                        "Authorization: " + oldToken)) {
            follower.resume();
            assertFalse(readResponse(lateRequestSocket).startsWith("HTTP/1.1 200"));
        }
        String replayedToken = login(leader, "root", "new");
        assertFalse(
                postExpectingOk(leader, "auth/user/list", "{}", replayedToken).contains("late"));

        follower.kill();
        String missedToken = login(leader, "root", "new");
        follower.start();
        for (String token : List.of(oldToken, replayedToken, missedToken)) {
            assertContains(
                    "invalid auth token", postV3(follower, "kv/put", PUT_JSON, token), token);
        }
        String freshToken = login(leader, "root", "new");
        for (String name : names) {
            postExpectingOk(cluster.member(name), "kv/put", PUT_JSON, freshToken);
        }
    }

    @Test
    void unlistedOriginsChangeNothingAndEndpointsShowNoSecrets() throws Exception {
        String secret = "sesame";
        int metricsPort = Member.freePort();
        Member member =
                members.create(
                                "m",
                                Binaries.quorate(),
                                "--discovery-service-path=/discovery",
                                "--listen-metrics-urls=http://127.0.0.1:" + metricsPort,
                                "--log-level=debug",
                                "--discovery-password",
                                secret,
                                "--discovery-user=u:" + secret,
                                "--discovery-proxy=http://u:" + secret + "@proxy.example:3128",
                                "--initial-cluster-token=bootstrap-token")
                        .withEnv("ETCD_ADMIN_PASSWORD", secret)
                        .withEnv("QUORATE_JAVA_OPTS", "-Dsome.password=" + secret);
        member.start();
        int port = member.clientPort();
        String initialState = revisionAndV2Index(member);

        for (String origin : List.of("http://other.example", "null", "http://127.0.0.1:1", "*")) {
            assertForbidden(member, "Origin: " + origin);
        }
        String rebindingHost = "other.example:" + port;
        assertForbidden(member, "Origin: http://" + rebindingHost, "Host: " + rebindingHost);
        assertStatus(403, sendHttp(port, "GET /discovery/new", "", "Sec-Fetch-Site: cross-site"));
        assertStatus(
                403,
                sendHttp(
                        port,
                        "GET /discovery/new",
                        "",
                        "User-Agent: Mozilla/5.0",
                        "Accept-Language: en"));
        for (ManagedChannel channel : List.of(channel(member.endpoint()), proxyChannel(member))) {
            for (MethodDescriptor<?, ?> method : rpcsBehind(channel, member)) {
                String result = new Rpc<>(channel, method, "origin", "http://other.example").send();
                assertContains("this origin", result, method.getFullMethodName());
            }
        }
        assertStatus(404, sendHttp(metricsPort, "POST /v3/kv/put", PUT_JSON, "Origin: null"));
        assertStatus(200, sendHttp(port, "GET /health", "", "Origin: http://other.example"));
        assertEquals(initialState, revisionAndV2Index(member));

        String sameOriginHeader = "Origin: http://" + member.endpoint();
        assertStatus(200, sendHttp(port, "POST /v3/kv/put", PUT_JSON));
        assertStatus(200, sendHttp(port, "POST /v3/kv/put", PUT_JSON, sameOriginHeader));
        assertStatus(
                200,
                sendHttp(
                        port,
                        "POST /console/v3/kv/txn",
                        TXN_JSON,
                        sameOriginHeader,
                        "X-Quorate-Console: 1"));
        assertStatus(200, sendHttp(port, "GET /discovery/new", ""));
        assertNotEquals(initialState, revisionAndV2Index(member));

        String vars = sendHttp(port, "GET /debug/vars", "");
        assertContains("\"--discovery-password\",\"***\"", vars, "/debug/vars");
        for (String response :
                List.of(
                        vars,
                        sendHttp(port, "GET /metrics", ""),
                        sendHttp(metricsPort, "GET /metrics", ""),
                        sendHttp(port, "GET /v2/members", ""),
                        sendHttp(member.peerPort(), "GET /members", ""),
                        sendHttp(
                                port,
                                "POST /console/query/support",
                                "{}",
                                sameOriginHeader,
                                "X-Quorate-Console: 1"))) {
            assertStatus(200, response);
            assertFalse(
                    response.contains(secret) || response.contains("bootstrap-token"), response);
        }
        assertStatus(404, sendHttp(port, "GET /debug/pprof/cmdline", ""));
        assertFalse(member.log().contains(secret), member::log);
    }

    @Test
    @Tag("FL-73")
    void listedOriginsAndConfiguredHostNamesAreAllowed() throws Exception {
        Member member =
                members.start(
                        "m",
                        Binaries.quorate(),
                        "--cors=https://ui.example:443",
                        "--host-whitelist=127.0.0.1,db.example");
        int port = member.clientPort();
        String allowedOriginHeader = "Origin: https://ui.example";
        String response = sendHttp(port, "POST /v3/kv/put", PUT_JSON, allowedOriginHeader);
        assertStatus(200, response);
        assertContains("Access-Control-Allow-Origin: https://ui.example\r\n", response, "CORS");
        assertStatus(201, sendHttp(port, "PUT /v2/keys/a?value=1", "", allowedOriginHeader));
        assertEquals(
                "OK",
                new Rpc<>(
                                channel(member.endpoint()),
                                KVGrpc.getPutMethod(),
                                "origin",
                                "https://ui.example")
                        .send());
        assertStatus(
                200,
                sendHttp(
                        port,
                        "POST /v3/kv/put",
                        PUT_JSON,
                        "Origin: http://db.example",
                        "Host: db.example"));
        for (String similarOrigin :
                List.of("http://ui.example", "https://ui.example:444", "https://ui.example.org")) {
            assertStatus(
                    403, sendHttp(port, "POST /v3/kv/put", PUT_JSON, "Origin: " + similarOrigin));
        }
        assertStatus(
                403,
                sendHttp(
                        port,
                        "POST /console/v3/kv/txn",
                        TXN_JSON,
                        allowedOriginHeader,
                        "X-Quorate-Console: 1"));
    }

    @Test
    void explicitWildcardAllowsAllOriginsExceptForTheConsole() throws Exception {
        int port = members.start("m", Binaries.quorate(), "--cors=*").clientPort();
        String origin = "Origin: https://any.example";
        assertStatus(200, sendHttp(port, "POST /v3/kv/put", PUT_JSON, origin));
        assertStatus(
                403,
                sendHttp(
                        port, "POST /console/v3/kv/txn", TXN_JSON, origin, "X-Quorate-Console: 1"));
    }

    private static void assertForbidden(Member member, String... headers) throws IOException {
        int port = member.clientPort();
        for (String methodAndPath :
                List.of(
                        "POST /v3/kv/txn",
                        "POST /v3beta/kv/txn",
                        "POST /v3/auth/enable",
                        "POST /v3/lock/lock",
                        "POST /v3/election/campaign",
                        "POST /v2/keys/queue?value=1",
                        "PUT /v2/keys/a?value=1",
                        "GET /v2/keys/",
                        "POST /v2/members",
                        "PUT /v2/auth/enable",
                        "POST /console/v3/kv/txn",
                        "POST /discovery/new",
                        "GET /discovery/new",
                        "POST /debug/vars")) {
            String body = methodAndPath.startsWith("GET") ? "" : TXN_JSON;
            assertStatus(
                    403,
                    sendHttp(
                            port,
                            methodAndPath,
                            body,
                            concat(headers, "Content-Type: text/plain", "X-Quorate-Console: 1")));
        }
        String[] handshake =
                concat(
                        headers,
                        "Connection: Upgrade",
                        "Upgrade: websocket",
                        "Sec-WebSocket-Version: 13",
                        "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==");
        try (Socket socket = send(port, "GET /v3/kv/put", "", handshake)) {
            assertStatus(403, new String(socket.getInputStream().readNBytes(12), UTF_8));
        }
        for (String methodAndPath : List.of("POST /members/promote/1", "POST /leases")) {
            assertStatus(403, sendHttp(member.peerPort(), methodAndPath, "", headers));
        }
    }

    /** Returns the v3 revision and the v2 index. */
    private static String revisionAndV2Index(Member member) throws IOException {
        String responses =
                postExpectingOk(member, "kv/range", "{\"key\":\"eA==\"}", "")
                        + sendHttp(member.clientPort(), "GET /v2/keys/", "");
        List<String> revisionAndIndex =
                Pattern.compile("(?i)\"revision\":\"\\d+|X-Etcd-Index: \\d+")
                        .matcher(responses)
                        .results()
                        .map(match -> match.group())
                        .toList();
        assertEquals(2, revisionAndIndex.size(), responses);
        return revisionAndIndex.toString();
    }

    /**
     * Returns the RPCs that a member serves. They are read from its metrics, which list every one.
     */
    private static Set<String> servedRpcs(Member member) throws IOException {
        return Pattern.compile(
                        "grpc_server_started_total\\{grpc_method=\"(\\w+)\",grpc_service=\"([\\w.]+)\"")
                .matcher(
                        new String(
                                URI.create("http://" + member.endpoint() + "/metrics")
                                        .toURL()
                                        .openStream()
                                        .readAllBytes(),
                                UTF_8))
                .results()
                .map(match -> match.group(2) + "/" + match.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** The proxy does not forward the Support service. */
    private static List<MethodDescriptor<?, ?>> rpcsBehind(ManagedChannel channel, Member member) {
        boolean isProxy = !channel.authority().equals(member.endpoint());
        return ALL_RPCS.stream()
                .filter(rpc -> !isProxy || !SupportGrpc.SERVICE_NAME.equals(rpc.getServiceName()))
                .toList();
    }

    // ---- gRPC

    private ManagedChannel channel(String endpoint) {
        ManagedChannel channel = NettyChannelBuilder.forTarget(endpoint).usePlaintext().build();
        resources.add(channel::shutdownNow);
        return channel;
    }

    /**
     * Starts a proxy without an advertised URL, because it would otherwise serve MemberList itself.
     */
    private ManagedChannel proxyChannel(Member member) {
        var proxy =
                new ProxyProcess(
                        Binaries.quorate(), member.endpoint(), List.of("--advertise-client-url="));
        resources.add(proxy);
        return channel(proxy.endpoint());
    }

    /** An RPC of any type, with one metadata entry. */
    private static final class Rpc<ReqT, RespT> extends ClientCall.Listener<RespT> {
        private final MethodDescriptor<ReqT, RespT> method;
        private final ClientCall<ReqT, RespT> call;
        private final BlockingQueue<String> results = new LinkedBlockingQueue<>();

        Rpc(
                ManagedChannel channel,
                MethodDescriptor<ReqT, RespT> method,
                String name,
                String value) {
            this.method = method;
            this.call = channel.newCall(method, CallOptions.DEFAULT);
            var metadata = new Metadata();
            metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
            call.start(this, metadata);
            call.request(Integer.MAX_VALUE);
        }

        /** Sends a well-formed request; returns "OK" or why it was rejected. */
        String send() throws InterruptedException {
            var marshaller =
                    (MethodDescriptor.PrototypeMarshaller<ReqT>) method.getRequestMarshaller();
            Message request =
                    fillRequiredFields(((Message) marshaller.getMessagePrototype()).toBuilder());
            call.sendMessage(marshaller.getMessageClass().cast(request));
            if (method.getType().clientSendsOneMessage()) call.halfClose();
            String result = results.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            assertNotNull(result, method.getFullMethodName() + " did not respond");
            return result;
        }

        private static Message fillRequiredFields(Message.Builder request) {
            // Its user and password would replace the token.
            if (request instanceof ArchiveRequest.Builder) return request.build();
            for (FieldDescriptor field : request.getDescriptorForType().getFields()) {
                switch (field.getName()) {
                    case "key", "name", "user", "role" ->
                            request.setField(
                                    field,
                                    field.getType() == FieldDescriptor.Type.BYTES
                                            ? ByteString.copyFromUtf8("x")
                                            : "x");
                    case "peerURLs" -> request.addRepeatedField(field, "http://127.0.0.1:9");
                    case "leader", "create_request", "perm" ->
                            request.setField(
                                    field, fillRequiredFields(request.newBuilderForField(field)));
                    default -> {}
                }
            }
            return request.build();
        }

        @Override
        public void onMessage(RespT response) {
            // A progress notification precedes the end of a stream, and answers no request.
            if (response instanceof WatchResponse watch && !watch.getCreated()) return;
            results.add(
                    response instanceof WatchResponse watch && watch.getCanceled()
                            ? watch.getCancelReason()
                            : "OK");
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            results.add(status.toString());
        }
    }

    // ---- HTTP

    private static void enableAuth(Member member) throws IOException {
        postExpectingOk(member, "auth/role/add", "{\"name\":\"root\"}", "");
        addAdmin(member, "root", "");
        postExpectingOk(member, "auth/enable", "{}", "");
    }

    private static void addAdmin(Member member, String name, String token) throws IOException {
        postExpectingOk(member, "auth/user/add", credentialsJson(name, "pw"), token);
        postExpectingOk(
                member, "auth/user/grant", "{\"user\":\"" + name + "\",\"role\":\"root\"}", token);
    }

    private static String credentialsJson(String name, String password) {
        return "{\"name\":\"%s\",\"password\":\"%s\"}".formatted(name, password);
    }

    private static String login(Member member, String name, String password) throws IOException {
        return postExpectingOk(member, "auth/authenticate", credentialsJson(name, password), "")
                .replaceAll("(?s).*\"token\": ?\"([^\"]*)\".*", "$1");
    }

    private static String postExpectingOk(Member member, String path, String body, String token)
            throws IOException {
        String response = postV3(member, path, body, token);
        assertStatus(200, response);
        return response;
    }

    private static String postV3(Member member, String path, String body, String token)
            throws IOException {
        String[] headers =
                token.isEmpty() ? new String[0] : new String[] {"Authorization: " + token};
        return sendHttp(member.clientPort(), "POST /v3/" + path, body, headers);
    }

    private static String sendOverWebSocket(Member member, String path, String token)
            throws Exception {
        CompletableFuture<String> message = new CompletableFuture<>();
        var listener =
                new WebSocket.Listener() {
                    private final StringBuilder text = new StringBuilder();

                    @Override
                    public CompletionStage<?> onText(
                            WebSocket socket, CharSequence data, boolean last) {
                        text.append(data);
                        if (last) message.complete(text.toString());
                        socket.request(1);
                        return null;
                    }
                };
        HttpClient client = HttpClient.newHttpClient();
        try {
            URI url = URI.create("ws://" + member.endpoint() + "/v3/" + path);
            client.newWebSocketBuilder()
                    .subprotocols("Bearer", token)
                    .buildAsync(url, listener)
                    .join()
                    .sendText("{}", true)
                    .join();
            return message.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } finally {
            client.shutdownNow();
        }
    }

    /**
     * Returns the whole response. Uses a raw socket because the JDK's client does not allow a
     * custom Host header.
     */
    private static String sendHttp(int port, String methodAndPath, String body, String... headers)
            throws IOException {
        try (Socket socket = send(port, methodAndPath, body, headers)) {
            return readResponse(socket);
        }
    }

    private static Socket send(int port, String request, String body, String... headers)
            throws IOException {
        String headerLines =
                Stream.of(headers).map(line -> line + "\r\n").collect(Collectors.joining());
        if (!headerLines.contains("Host: ")) headerLines += "Host: 127.0.0.1:" + port + "\r\n";
        if (!headerLines.contains("Connection: ")) headerLines += "Connection: close\r\n";
        String message =
                "%s HTTP/1.1\r\n%sContent-Length: %d\r\n\r\n%s"
                        .formatted(request, headerLines, body.length(), body);
        var socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(TIMEOUT_SECONDS * 1000);
        socket.getOutputStream().write(message.getBytes(UTF_8));
        return socket;
    }

    private static String readResponse(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }

    private static String[] concat(String[] headers, String... more) {
        return Stream.concat(Stream.of(headers), Stream.of(more)).toArray(String[]::new);
    }

    private static void assertStatus(int status, String response) {
        assertTrue(
                response.startsWith("HTTP/1.1 " + status), "expected " + status + ": " + response);
    }

    private static void assertContains(String expected, String actual, String label) {
        assertTrue(actual.contains(expected), label + ": " + actual);
    }
}
