package io.quorate.engine.server;

import static io.quorate.engine.server.TestConfigs.withShortTimeouts;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_HTTP_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.election.CampaignRequest;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.election.LeaderRequest;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.engine.state.command.Command;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** What the clients of a stopping member see. The expectations were observed with etcd 3.7.3. */
final class ShutdownIT extends ClusterTestBase {
    private ManagedChannel channel;

    /** A call whose request stream stays open, if it has one. */
    private record Call(CompletableFuture<Void> responded, CompletableFuture<Status.Code> status) {}

    @Test
    @Tag("EX-14")
    void listenersCloseFirstAndWaitingCallsEndAsUnavailable() throws Exception {
        int grpcPort = FreePorts.next();
        int httpPort = FreePorts.next();
        Path socketFile = directory.resolve("s");
        Path dataDir = directory.resolve("data");
        String grpcUrls = "http://127.0.0.1:" + grpcPort + ",unix://" + socketFile;
        var config =
                TestConfigs.singleMember(dataDir, "file")
                        .with(LISTEN_CLIENT_URLS, grpcUrls)
                        .with(LISTEN_CLIENT_HTTP_URLS, "http://127.0.0.1:" + httpPort);
        // The test waits for the end of the grace period, which is the request timeout.
        LiveMember member = start(withShortTimeouts(config)).awaitReady();
        channel = member.channel;
        for (long id = 1; id <= 4; id++) {
            member.leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build());
        }
        assertEquals(Status.Code.OK, lock("held", 1).status.get());
        assertEquals(Status.Code.OK, lock("released", 1).status.get());

        Call waiter = lock("held", 2);
        Call successor = lock("released", 2);
        Call candidate =
                call(
                        ElectionGrpc.getCampaignMethod(),
                        CampaignRequest.newBuilder().setName(utf8("held")).setLease(3).build());
        var jsonWaiter = post(httpPort, "/v3/lock/lock", "{\"name\":\"aGVsZA==\",\"lease\":4}");
        Call observer =
                call(
                        ElectionGrpc.getObserveMethod(),
                        LeaderRequest.newBuilder().setName(utf8("held")).build());
        Call watch =
                call(
                        WatchGrpc.getWatchMethod(),
                        WatchRequest.newBuilder()
                                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(utf8("k")))
                                .build());
        Call keepAlive =
                call(
                        LeaseGrpc.getLeaseKeepAliveMethod(),
                        LeaseKeepAliveRequest.newBuilder().setID(1).build());
        for (Call stream : List.of(observer, watch, keepAlive)) stream.responded.get();
        Wait.until(() -> keys(channel).size() == 6);
        assertTrue(Files.exists(socketFile));

        Thread stopping = Thread.ofPlatform().start(member.server::close);

        assertEquals(Status.Code.UNAVAILABLE, watch.status.get());
        assertEquals(Status.Code.UNAVAILABLE, observer.status.get());
        for (int port : List.of(grpcPort, httpPort)) {
            assertThrows(ConnectException.class, () -> new Socket("127.0.0.1", port).close());
        }
        assertFalse(Files.exists(socketFile));

        // During the grace period, a lock can still be acquired.
        byte[] holder = "released/1".getBytes(StandardCharsets.UTF_8);
        member.node().kv().propose(new Command.DeleteRange(holder, new byte[0])).get();
        assertEquals(Status.Code.OK, successor.status.get());

        for (Call call : List.of(waiter, candidate, keepAlive)) {
            assertEquals(Status.Code.UNAVAILABLE, call.status.get());
        }
        String response = ByteString.readFrom(jsonWaiter.getInputStream()).toStringUtf8();
        assertTrue(
                response.startsWith("HTTP/1.1 503") && response.contains("\"code\":14"), response);
        stopping.join();

        // The keys of the waiters that failed must not block the lock.
        try (LiveMember restarted = new LiveMember(dataDir, "file")) {
            assertEquals(List.of("held/1", "released/2"), keys(restarted.channel));
        }
    }

    private Call lock(String name, long lease) {
        return call(
                LockGrpc.getLockMethod(),
                LockRequest.newBuilder().setName(utf8(name)).setLease(lease).build());
    }

    private <ReqT, RespT> Call call(MethodDescriptor<ReqT, RespT> method, ReqT request) {
        Call result = new Call(new CompletableFuture<>(), new CompletableFuture<>());
        ClientCall<ReqT, RespT> call = channel.newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(RespT message) {
                        result.responded.complete(null);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        result.status.complete(status.getCode());
                    }
                },
                new Metadata());
        call.request(Integer.MAX_VALUE);
        call.sendMessage(request);
        if (method.getType().clientSendsOneMessage()) call.halfClose();
        return result;
    }

    /** Sends a request on a connection that the server closes at shutdown. */
    private Socket post(int port, String path, String body) throws IOException {
        Socket socket = new Socket("127.0.0.1", port);
        resources.add(socket);
        String head = "POST %s HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: %d\r\n\r\n";
        socket.getOutputStream()
                .write(utf8(head.formatted(path, body.length()) + body).toByteArray());
        return socket;
    }

    private static List<String> keys(ManagedChannel channel) {
        var all = RangeRequest.newBuilder().setKey(utf8("\0")).setRangeEnd(utf8("\0")).build();
        return KVGrpc.newBlockingStub(channel).range(all).getKvsList().stream()
                .map(kv -> kv.getKey().toStringUtf8())
                .toList();
    }

    private static ByteString utf8(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
