package io.quorate.engine.service.v3.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.quorate.api.http.grpc.server.ClientEvictedException;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.engine.node.metrics.RequestFormatter;
import io.quorate.engine.service.v3.NativeGrpcServer;
import io.quorate.engine.service.v3.TestRequests;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.engine.service.v3.WatchClient;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.watch.WatchService;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.model.EtcdError;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

class LeaderMonitorTest {
    private volatile boolean hasLeader = true;
    private volatile boolean refusing;

    private final V3Server server = new V3Server();
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);

    /** The interval is so long that the timer never fires; the test triggers each check. */
    private final LeaderMonitor monitor =
            new LeaderMonitor(() -> hasLeader, () -> refusing, TimeUnit.DAYS.toNanos(1), timer);

    private final NativeGrpcServer grpcServer =
            new NativeGrpcServer(List.of(monitoredWatchService()));
    private final ManagedChannel channel = V3Server.newChannel(grpcServer.port());

    private ServerServiceDefinition monitoredWatchService() {
        var metrics = new MetricRegistry();
        var watches =
                new WatchService(
                        server.node.watches(),
                        Configuration.DEFAULT,
                        new Responses(server.node.cluster()),
                        metrics,
                        ForkJoinPool.commonPool(),
                        RandomGenerator.getDefault());
        return new GrpcPipeline(
                        server.pipeline,
                        new Preconditions(() -> true, () -> true, () -> false, metrics),
                        monitor,
                        method -> new RpcMetrics(method, false, metrics),
                        new SlowRequestLog(
                                Duration.ZERO,
                                new RequestFormatter(Configuration.DEFAULT),
                                System::nanoTime,
                                System.getLogger("test"),
                                new MetricRegistry()),
                        Optional.empty())
                .bind(watches.routes())
                .getFirst();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        grpcServer.close();
        server.close();
        timer.shutdownNow();
    }

    @Test
    void keepAliveStreamClosesAtFirstLeaderlessCheck() {
        var call = new KeepAliveCall();
        monitor.start(call, true, _ -> new ServerCall.Listener<>() {});
        hasLeader = false;
        monitor.checkLeader();
        assertEquals("etcdserver: no leader", call.closed.join().getDescription());
    }

    @Test
    void shortStreamsShareOneTimerTaskThatEndsWhenIdle() {
        for (int i = 0; i < 3; i++) {
            monitor.start(new KeepAliveCall(), true, _ -> new ServerCall.Listener<>() {})
                    .onCancel();
        }
        assertEquals(1, timer.getQueue().size());

        monitor.checkLeader();

        timer.purge();
        assertEquals(0, timer.getQueue().size());
    }

    private static final class KeepAliveCall
            extends ServerCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
        final CompletableFuture<Status> closed = new CompletableFuture<>();

        @Override
        public void request(int count) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(LeaseKeepAliveResponse message) {}

        @Override
        public void close(Status status, Metadata trailers) {
            closed.complete(status);
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<LeaseKeepAliveRequest, LeaseKeepAliveResponse>
                getMethodDescriptor() {
            return LeaseGrpc.getLeaseKeepAliveMethod();
        }
    }

    @Test
    @Tag("GS-09")
    @Tag("WA-31")
    void requireLeaderStreamsCloseAfterConsecutiveLeaderlessChecks() {
        Metadata requireLeaderMetadata = new Metadata();
        requireLeaderMetadata.put(
                Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
        try (WatchClient requireLeaderClient =
                        new WatchClient(channel, requireLeaderMetadata, Integer.MAX_VALUE);
                WatchClient plainClient = new WatchClient(channel)) {
            requireLeaderClient.createWatch("a");
            plainClient.createWatch("a");
            requireLeaderClient.expect("0 created @1");
            plainClient.expect("0 created @1");
            hasLeader = false;
            for (int i = 1; i < LeaderMonitor.MAX_LEADERLESS_CHECKS; i++) monitor.checkLeader();
            hasLeader = true;
            monitor.checkLeader();
            hasLeader = false;
            for (int i = 1; i < LeaderMonitor.MAX_LEADERLESS_CHECKS; i++) monitor.checkLeader();
            server.kv.put(TestRequests.put("a", "1"));
            requireLeaderClient.expect("0 @2: PUT a=1 2");
            plainClient.expect("0 @2: PUT a=1 2");
            assertEquals(1, timer.getQueue().size());
            monitor.checkLeader();
            Status closeStatus = requireLeaderClient.awaitCloseStatus();
            assertEquals(Status.Code.UNAVAILABLE, closeStatus.getCode());
            assertEquals("etcdserver: no leader", closeStatus.getDescription());
            server.kv.put(TestRequests.put("a", "2"));
            plainClient.expect("0 @3: PUT a=2 3");
            assertFalse(plainClient.closeStatus.isDone());
        }
    }

    @Test
    void streamsThatRequireNoLeaderEndAndAreRefusedWhileOutOfSpace() {
        var keepAlive = new KeepAliveCall();
        monitor.start(keepAlive, false, _ -> new ServerCall.Listener<>() {});
        try (WatchClient open = new WatchClient(channel)) {
            open.createWatch("a");
            open.expect("0 created @1");
            refusing = true;
            monitor.checkLeader();
            assertInstanceOf(ClientEvictedException.class, keepAlive.closed.join().getCause());
            try (WatchClient late = new WatchClient(channel)) {
                for (Status status :
                        List.of(
                                keepAlive.closed.join(),
                                open.awaitCloseStatus(),
                                late.awaitCloseStatus())) {
                    assertEquals(Status.Code.UNAVAILABLE, status.getCode());
                    assertEquals(EtcdError.OUT_OF_SPACE.message(), status.getDescription());
                }
            }
        }
    }
}
