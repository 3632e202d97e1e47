package io.quorate.engine.service.v3.interceptor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.engine.service.v3.NativeGrpcServer;
import io.quorate.engine.service.v3.TestRequests;
import io.quorate.engine.service.v3.TestServer;
import io.quorate.engine.service.v3.WatchClient;
import io.quorate.engine.service.v3.config.ServiceSettings;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

class RequireLeaderInterceptorTest {
    private volatile boolean hasLeader = true;

    private final TestServer server = new TestServer(ServiceSettings.DEFAULT);
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);

    /** The interval is so long that the timer never fires; the test triggers each check. */
    private final RequireLeaderInterceptor guard =
            new RequireLeaderInterceptor(() -> hasLeader, TimeUnit.DAYS.toNanos(1), timer);

    private final NativeGrpcServer host = new NativeGrpcServer(List.of(guardedWatch()));
    private final ManagedChannel channel = TestServer.client(host.port());

    private ServerServiceDefinition guardedWatch() {
        ServerServiceDefinition watch =
                server.services.stream()
                        .filter(service ->
                                service.getServiceDescriptor()
                                        .getName()
                                        .equals(WatchGrpc.SERVICE_NAME))
                        .findFirst()
                        .orElseThrow();
        return ServerInterceptors.intercept(watch, guard);
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        host.close();
        server.close();
        timer.shutdownNow();
    }

    @Test
    @Tag("GS-09")
    @Tag("WA-31")
    void requireLeaderStreamsCloseAfterThreeLeaderlessTimeouts() {
        Metadata requireLeader = new Metadata();
        requireLeader.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
        try (WatchClient requiring = new WatchClient(channel, requireLeader, Integer.MAX_VALUE);
                WatchClient other = new WatchClient(channel)) {
            requiring.create("a");
            other.create("a");
            requiring.expect("0 created @1");
            other.expect("0 created @1");
            hasLeader = false;
            guard.checkLeader();
            guard.checkLeader();
            hasLeader = true;
            guard.checkLeader();
            hasLeader = false;
            guard.checkLeader();
            guard.checkLeader();
            server.kv.put(TestRequests.put("a", "1"));
            requiring.expect("0 @2: PUT a=1 2");
            other.expect("0 @2: PUT a=1 2");
            assertEquals(1, timer.getQueue().size());
            guard.checkLeader();
            Status end = requiring.awaitStatus();
            assertEquals(Status.Code.UNAVAILABLE, end.getCode());
            assertEquals("etcdserver: no leader", end.getDescription());
            server.kv.put(TestRequests.put("a", "2"));
            other.expect("0 @3: PUT a=2 3");
            assertFalse(other.ended.isDone());
        }
    }
}
