package io.quorate.engine.service.v3;

import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Status;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.engine.service.policy.AuditTrail;
import io.quorate.engine.service.policy.RequestLimit;
import io.quorate.engine.service.policy.RequestLimiter;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.settings.Configuration;
import io.quorate.spi.audit.AuditListener;
import io.quorate.spi.audit.AuditRecord;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/**
 * Calls every registered RPC while auth is enabled, and compares its access check, rate limit and
 * audit record with {@code rpc-policies.txt}. An RPC that is not listed there must deny a caller
 * without credentials.
 */
final class RpcPolicyTest {
    private static final String USER_EMPTY = "user name is empty";

    private final Queue<AuditRecord> records = new ConcurrentLinkedQueue<>();
    private final AuditTrail trail =
            new AuditTrail(
                    /* auditAll= */ false,
                    Map.of("test", new Recorder()),
                    1 << 20,
                    new MetricRegistry());
    private final RequestLimiter limiter =
            new RequestLimiter(
                    List.of(RequestLimit.parse("user:limited bytes=1")), new MetricRegistry());

    @AutoClose
    private final V3Server server =
            new V3Server(
                    Configuration.DEFAULT.with(BCRYPT_COST, 4),
                    new RequestPolicies(Optional.of(trail), Optional.of(limiter)));

    private final AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(server.channel);

    @Test
    void everyRpcKeepsItsPolicy() throws IOException {
        enableAuth();
        String withoutRole = login("nobody");
        String limited = login("limited");
        // The size of this request exhausts the user's byte rate for days.
        call(KVGrpc.getPutMethod(), TestRequests.put("k", "v".repeat(1 << 18)), limited);

        Map<String, String> policies = new TreeMap<>();
        for (MethodDescriptor<?, ?> method : methods()) {
            Message request = request(method);
            // A call without a request is not denied, so it is audited only if it counts as a
            // write.
            if (method.getType() != MethodType.BIDI_STREAMING) call(method, null, "");
            policies.put(
                    method.getFullMethodName(),
                    String.join(
                            " | ",
                            call(method, request, ""),
                            call(method, request, "invalid"),
                            call(method, request, withoutRole),
                            call(method, request, limited).equals("too many requests")
                                    ? "limited"
                                    : "exempt"));
        }
        trail.close();
        policies.replaceAll((method, outcomes) -> outcomes + " | " + auditPolicy(method));

        for (String line : expectedPolicies()) {
            String method = line.substring(0, line.indexOf(' '));
            assertEquals(line, method + " | " + policies.remove(method));
        }
        policies.forEach((method, policy) ->
                assertTrue(policy.startsWith(USER_EMPTY), method + " is open: " + policy));
    }

    @Test
    void noRpcOfAnAnonymousOrDeniedCallerReachesTheLog() {
        enableAuth();
        String withoutRole = login("nobody");
        for (MethodDescriptor<?, ?> method : methods()) {
            String name = method.getFullMethodName();
            long before = server.log.lastIndex();
            call(method, request(method), "");
            if (method.getType() == MethodDescriptor.MethodType.UNARY) {
                call(method, request(method).getDefaultInstanceForType(), "");
            }
            call(method, request(method), "invalid");
            assertEquals(before, server.log.lastIndex(), name);

            // These begin with a lease grant, which any user may request.
            if (name.endsWith("/Lock") || name.endsWith("/Campaign")) continue;
            if (call(method, request(method), withoutRole).equals("permission denied")) {
                assertEquals(before, server.log.lastIndex(), name);
            }
        }
    }

    private void enableAuth() {
        for (String user : List.of("root", "nobody", "limited")) {
            auth.userAdd(AuthUserAddRequest.newBuilder().setName(user).setPassword("p").build());
        }
        auth.userGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
    }

    private String login(String user) {
        return auth.authenticate(
                        AuthenticateRequest.newBuilder().setName(user).setPassword("p").build())
                .getToken();
    }

    private List<MethodDescriptor<?, ?>> methods() {
        return server.services.stream()
                .flatMap(service -> service.getServiceDescriptor().getMethods().stream())
                .sorted(Comparator.comparing(MethodDescriptor::getFullMethodName))
                .toList();
    }

    /** Returns a request that is valid, so that it reaches the access check. */
    private static Message request(MethodDescriptor<?, ?> method) {
        var marshaller = (PrototypeMarshaller<?>) method.getRequestMarshaller();
        return fill(((Message) marshaller.getMessagePrototype()).newBuilderForType());
    }

    private static Message fill(Message.Builder message) {
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            boolean isText = field.getType() == FieldDescriptor.Type.STRING;
            switch (field.getName()) {
                case "key", "name", "user", "role" ->
                        message.setField(field, isText ? "k" : ByteString.copyFromUtf8("k"));
                case "ID", "targetID" -> message.setField(field, 7L);
                case "peerURLs" -> message.addRepeatedField(field, "http://127.0.0.1:1");
                case "leader", "perm", "create_request", "request_put" ->
                        message.setField(field, fill(message.newBuilderForField(field)));
                case "success" ->
                        message.addRepeatedField(field, fill(message.newBuilderForField(field)));
                default -> {}
            }
        }
        return message.build();
    }

    /**
     * Returns the error of a call, or "ok" once it has responded.
     *
     * @param request null to send none
     * @param token empty to send none
     */
    private String call(MethodDescriptor<?, ?> method, Message request, String token) {
        var outcome = new CompletableFuture<String>();
        var headers = new Metadata();
        if (!token.isEmpty()) {
            headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        }
        ClientCall<byte[], byte[]> call =
                server.channel.newCall(
                        method.toBuilder(new Bytes(), new Bytes()).build(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(byte[] response) {
                        // A watch is denied in a response, which ends with the reason.
                        String text = new String(response, StandardCharsets.ISO_8859_1);
                        outcome.complete(text.contains("rpc error") ? text : "ok");
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        outcome.complete(String.valueOf(status.getDescription()));
                    }
                },
                headers);
        call.request(1);
        if (request != null) call.sendMessage(request.toByteArray());
        call.halfClose();
        String result = outcome.orTimeout(60, TimeUnit.SECONDS).join();
        if (!method.getType().serverSendsOneMessage()) call.cancel("done", null);
        return result.replaceFirst("(?s).*etcdserver: ", "");
    }

    /** Returns whether a method counts as a write, and the targets of its last audit record. */
    private String auditPolicy(String method) {
        List<AuditRecord> own =
                records.stream().filter(record -> record.method().equals("/" + method)).toList();
        boolean isWrite = own.stream().anyMatch(record -> record.code().equals("INTERNAL"));
        List<AuditRecord.Target> targets = own.isEmpty() ? List.of() : own.getLast().targets();
        return (isWrite ? "write " : "read ")
                + targets.stream().map(target -> target.kind() + "=" + target.name()).toList();
    }

    private static List<String> expectedPolicies() throws IOException {
        try (InputStream table = RpcPolicyTest.class.getResourceAsStream("rpc-policies.txt")) {
            return new String(table.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .toList();
        }
    }

    private final class Recorder implements AuditListener {
        @Override
        public void record(List<AuditRecord> batch, long dropped) {
            records.addAll(batch);
        }

        @Override
        public void close() {}
    }

    /** Passes serialized messages through. */
    private static final class Bytes implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
            try {
                return message.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
