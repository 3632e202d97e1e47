package io.quorate.engine.service.v3;

import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;
import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.gateway.GrpcGateway;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;
import io.quorate.api.json.GatewayJson;
import io.quorate.api.json.JsonException;
import io.quorate.api.json.JsonValueScanner;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.settings.Configuration;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks that the JSON gateway and gRPC allow the same calls and reject the others with the same
 * errors.
 */
@Timeout(120)
final class GatewayAuthorizationTest {
    private static final Pattern ERROR_PATTERN =
            Pattern.compile("\"code\":(\\d+),\"message\":\"([^\"]*)\"");
    private static final Pattern CANCEL_REASON_PATTERN =
            Pattern.compile("\"cancel_reason\":\"([^\"]*)\"");

    /**
     * Request bodies for methods that would reject an empty request before checking credentials, or
     * never respond to it.
     */
    private static final Map<String, String> REQUEST_BODIES =
            Map.ofEntries(
                    Map.entry("/v3/kv/range", "{\"key\":\"YQ==\"}"),
                    Map.entry("/v3/kv/put", "{\"key\":\"Yg==\"}"),
                    Map.entry("/v3/kv/deleterange", "{\"key\":\"Yg==\"}"),
                    Map.entry(
                            "/v3/kv/txn", "{\"success\":[{\"request_range\":{\"key\":\"Yg==\"}}]}"),
                    Map.entry("/v3/watch", "{\"create_request\":{\"key\":\"Yg==\"}}"),
                    Map.entry("/v3/lease/grant", "{\"TTL\":60}"),
                    Map.entry("/v3/lease/keepalive", "{\"ID\":1}"),
                    Map.entry("/v3/cluster/member/add", "{\"peerURLs\":[\"http://127.0.0.1:1\"]}"),
                    Map.entry(
                            "/v3/cluster/member/update",
                            "{\"ID\":1,\"peerURLs\":[\"http://127.0.0.1:1\"]}"),
                    Map.entry("/v3/auth/user/get", "{\"name\":\"root\"}"),
                    Map.entry("/v3/auth/authenticate", "{\"name\":\"u\",\"password\":\"wrong\"}"),
                    Map.entry("/v3/election/observe", "{\"name\":\"bg==\"}"),
                    Map.entry("/v3/election/proclaim", "{\"leader\":{\"key\":\"Yg==\"}}"),
                    Map.entry("/v3/election/resign", "{\"leader\":{\"key\":\"Yg==\"}}"),
                    Map.entry("/v3/lock/unlock", "{\"key\":\"Yg==\"}"));

    private static final List<ServiceDescriptor> SERVICES =
            List.of(
                    KVGrpc.getServiceDescriptor(),
                    WatchGrpc.getServiceDescriptor(),
                    LeaseGrpc.getServiceDescriptor(),
                    ClusterGrpc.getServiceDescriptor(),
                    MaintenanceGrpc.getServiceDescriptor(),
                    AuthGrpc.getServiceDescriptor(),
                    LockGrpc.getServiceDescriptor(),
                    ElectionGrpc.getServiceDescriptor());

    @AutoClose
    private final V3Server server =
            new V3Server(Configuration.DEFAULT.with(BCRYPT_COST, Passwords.MIN_COST));

    private final GrpcGateway gateway =
            new GrpcGateway(
                    server.services,
                    Configuration.DEFAULT.get(MAX_REQUEST_BYTES),
                    MemoryPool.unlimited("requests"),
                    request -> false);

    /** Enables auth. The user "u" can read and write the key "a". */
    private void enableAuth() throws Exception {
        for (String pathAndBody :
                List.of(
                        "user/add {\"name\":\"root\",\"password\":\"r\"}",
                        "user/grant {\"user\":\"root\",\"role\":\"root\"}",
                        "user/add {\"name\":\"u\",\"password\":\"p\"}",
                        "role/add {\"name\":\"r\"}",
                        "role/grant"
                                + " {\"name\":\"r\",\"perm\":{\"permType\":\"READWRITE\",\"key\":\"YQ==\"}}",
                        "user/grant {\"user\":\"u\",\"role\":\"r\"}",
                        "enable {}")) {
            int spaceIndex = pathAndBody.indexOf(' ');
            String path = "/v3/auth/" + pathAndBody.substring(0, spaceIndex);
            assertEquals(
                    "0 ",
                    callGateway(path, pathAndBody.substring(spaceIndex + 1), ""),
                    pathAndBody);
        }
    }

    @Test
    @Tag("GW-11")
    @Tag("T18")
    void gatewayAndGrpcEnforceTheSamePermissions() throws Exception {
        enableAuth();
        Map<String, MethodDescriptor<?, ?>> methods = new HashMap<>();
        for (ServiceDescriptor service : SERVICES) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                methods.put(method.getFullMethodName(), method);
            }
        }
        String token = login();
        Map<String, String> grpcOutcomes = new TreeMap<>();
        Map<String, String> gatewayOutcomes = new TreeMap<>();
        for (Map.Entry<String, String> route : GrpcGateway.methodNamesByPath().entrySet()) {
            String request = REQUEST_BODIES.getOrDefault(route.getKey(), "{}");
            for (String callerToken : List.of("", "invalid.1", token)) {
                String caseName =
                        route.getKey() + (callerToken.equals(token) ? " u" : " " + callerToken);
                grpcOutcomes.put(
                        caseName, callGrpc(methods.get(route.getValue()), request, callerToken));
                gatewayOutcomes.put(caseName, callGateway(route.getKey(), request, callerToken));
            }
        }
        assertEquals(
                String.join("\n", lines(grpcOutcomes)), String.join("\n", lines(gatewayOutcomes)));
        // Guard against a vacuous comparison: most calls must be denied.
        long allowedCount =
                gatewayOutcomes.values().stream().filter(outcome -> outcome.equals("0 ")).count();
        assertTrue(
                allowedCount < gatewayOutcomes.size() / 4,
                allowedCount + " of " + gatewayOutcomes.size() + " are allowed");
    }

    private static List<String> lines(Map<String, String> outcomes) {
        return outcomes.entrySet().stream()
                .map(entry -> entry.getKey() + ": " + entry.getValue())
                .toList();
    }

    private String login() throws Exception {
        String response =
                postAndReadFirstChunk(
                        "/v3/auth/authenticate", "{\"name\":\"u\",\"password\":\"p\"}", "");
        Matcher tokenMatcher = Pattern.compile("\"token\":\"([^\"]+)\"").matcher(response);
        assertTrue(tokenMatcher.find(), response);
        return tokenMatcher.group(1);
    }

    /**
     * Returns the status code and message of a call. A watch reports its rejection inside the
     * response.
     */
    private String callGateway(String path, String request, String token) throws Exception {
        String response = postAndReadFirstChunk(path, request, token);
        Matcher errorMatcher = ERROR_PATTERN.matcher(response);
        if (errorMatcher.find()) return errorMatcher.group(1) + " " + errorMatcher.group(2);
        Matcher cancelReasonMatcher = CANCEL_REASON_PATTERN.matcher(response);
        return "0 " + (cancelReasonMatcher.find() ? cancelReasonMatcher.group(1) : "");
    }

    private String postAndReadFirstChunk(String path, String body, String token) throws Exception {
        List<String> headers = token.isEmpty() ? List.of() : List.of("authorization", token);
        FirstChunkWriter response = new FirstChunkWriter();
        HttpRequest request = new HttpRequest("POST", path, headers, Attributes.EMPTY);
        HttpRequestListener call = gateway.open(request, response);
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        call.onBody(bytes, 0, bytes.length);
        call.onRequestEnd();
        try {
            return response.text.get(30, TimeUnit.SECONDS);
        } finally {
            call.onCancel();
        }
    }

    /** Captures the first chunk of a response. */
    private static final class FirstChunkWriter implements HttpResponseWriter {
        final CompletableFuture<String> text = new CompletableFuture<>();

        @Override
        public void addHeaders(HeaderFields headers) {}

        @Override
        public void send(ResponseHead head, byte[] body) {
            write(body);
        }

        @Override
        public void begin(ResponseHead head) {}

        @Override
        public void write(byte[] bytes) {
            text.complete(new String(bytes, StandardCharsets.UTF_8));
        }

        @Override
        public void end() {
            text.complete("");
        }

        @Override
        public boolean isReady() {
            return true;
        }
    }

    private <ReqT, RespT> String callGrpc(
            MethodDescriptor<ReqT, RespT> method, String json, String token) throws Exception {
        byte[] text = json.getBytes(StandardCharsets.UTF_8);
        JsonValueScanner scanner = new JsonValueScanner(text, text.length);
        scanner.next();
        ReqT request = method.parseRequest(new ByteArrayInputStream(toProtobuf(method, scanner)));
        Metadata metadata = new Metadata();
        if (!token.isEmpty()) {
            metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        }
        ClientCall<ReqT, RespT> call = server.channel.newCall(method, CallOptions.DEFAULT);
        CompletableFuture<String> outcome = new CompletableFuture<>();
        call.start(new FirstOutcomeListener<>(outcome), metadata);
        call.sendMessage(request);
        call.halfClose();
        call.request(2);
        try {
            return outcome.get(30, TimeUnit.SECONDS);
        } finally {
            call.cancel("test finished", null);
        }
    }

    private static byte[] toProtobuf(MethodDescriptor<?, ?> method, JsonValueScanner scanner)
            throws JsonException {
        var marshaller = (PrototypeMarshaller<?>) method.getRequestMarshaller();
        Message prototype = (Message) marshaller.getMessagePrototype();
        return GatewayJson.of(prototype.getDescriptorForType()).parse(scanner);
    }

    private static final class FirstOutcomeListener<RespT> extends ClientCall.Listener<RespT> {
        private static final Pattern CANCEL_REASON_TEXT_PATTERN =
                Pattern.compile("cancel_reason: \"([^\"]*)\"");

        private final CompletableFuture<String> outcome;

        FirstOutcomeListener(CompletableFuture<String> outcome) {
            this.outcome = outcome;
        }

        @Override
        public void onMessage(RespT message) {
            Matcher reason = CANCEL_REASON_TEXT_PATTERN.matcher(message.toString());
            outcome.complete("0 " + (reason.find() ? reason.group(1) : ""));
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            String text = status.getDescription() == null ? "" : status.getDescription();
            outcome.complete(status.getCode().value() + " " + text);
        }
    }
}
