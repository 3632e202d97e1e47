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
    private final RequireLeaderInterceptor interceptor =
            new RequireLeaderInterceptor(() -> hasLeader, TimeUnit.DAYS.toNanos(1), timer);

    private final NativeGrpcServer grpcServer =
            new NativeGrpcServer(List.of(interceptedWatchService()));
    private final ManagedChannel channel = TestServer.newChannel(grpcServer.port());

    private ServerServiceDefinition interceptedWatchService() {
        ServerServiceDefinition watchService =
                server.services.stream()
                        .filter(service ->
                                service.getServiceDescriptor()
                                        .getName()
                                        .equals(WatchGrpc.SERVICE_NAME))
                        .findFirst()
                        .orElseThrow();
        return ServerInterceptors.intercept(watchService, interceptor);
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        grpcServer.close();
        server.close();
        timer.shutdownNow();
    }

    @Test
    @Tag("GS-09")
    @Tag("WA-31")
    void requireLeaderStreamsCloseAfterThreeLeaderlessTimeouts() {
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
            interceptor.checkLeader();
            interceptor.checkLeader();
            hasLeader = true;
            interceptor.checkLeader();
            hasLeader = false;
            interceptor.checkLeader();
            interceptor.checkLeader();
            server.kv.put(TestRequests.put("a", "1"));
            requireLeaderClient.expect("0 @2: PUT a=1 2");
            plainClient.expect("0 @2: PUT a=1 2");
            assertEquals(1, timer.getQueue().size());
            interceptor.checkLeader();
            Status closeStatus = requireLeaderClient.awaitCloseStatus();
            assertEquals(Status.Code.UNAVAILABLE, closeStatus.getCode());
            assertEquals("etcdserver: no leader", closeStatus.getDescription());
            server.kv.put(TestRequests.put("a", "2"));
            plainClient.expect("0 @3: PUT a=2 3");
            assertFalse(plainClient.closeStatus.isDone());
        }
    }
}
