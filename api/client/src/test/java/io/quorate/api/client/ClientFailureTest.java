package io.quorate.api.client;

import static io.quorate.api.client.FakeCluster.configFor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.ClientPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.RangeRequest;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/** An error on one of the client's threads must fail the calls, which have no deadline here. */
@Timeout(60)
final class ClientFailureTest {
    private final FakeCluster cluster = new FakeCluster();
    private final OutOfMemoryError error = new OutOfMemoryError("injected");
    private String endpoint;
    private Client client;

    @BeforeEach
    void connect() throws IOException {
        endpoint = cluster.startMember().endpoint();
        client = Client.connect(configFor(endpoint));
    }

    @AfterEach
    void close() throws Exception {
        client.close();
        cluster.close();
    }

    private static Status failureOf(Executable call) {
        return assertThrows(StatusRuntimeException.class, call).getStatus();
    }

    private <T> MethodDescriptor.Marshaller<T> failingMarshaller() {
        return new MethodDescriptor.Marshaller<>() {
            @Override
            public InputStream stream(T message) {
                throw error;
            }

            @Override
            public T parse(InputStream stream) {
                throw error;
            }
        };
    }

    @Test
    void errorOnTheReaderThreadFailsOtherCalls() {
        try (Watch watch = client.watch("a")) {
            Thread caller = Thread.currentThread();
            // The reader thread hands the response to this executor.
            CallOptions options =
                    CallOptions.DEFAULT.withExecutor(task -> {
                        if (Thread.currentThread() != caller) throw error;
                        task.run();
                    });
            var call = client.rpc().connect(null).join().newCall(KVGrpc.getRangeMethod(), options);
            call.start(new ClientCall.Listener<>() {}, new Metadata());
            call.sendMessage(RangeRequest.getDefaultInstance());
            call.halfClose();

            Status status = failureOf(watch::next);

            assertEquals(Status.Code.RESOURCE_EXHAUSTED, status.getCode());
            assertSame(error, status.getCause());
        }
        assertTrue(client.kv().get("a").isEmpty());
    }

    @Test
    void errorWhileSerializingFailsTheCall() {
        var range = KVGrpc.getRangeMethod();
        var method = range.toBuilder().setRequestMarshaller(failingMarshaller()).build();
        var request = RangeRequest.getDefaultInstance();

        Status status = failureOf(() -> client.call(method, request));

        assertSame(error, status.getCause());
    }

    @Test
    void fullHeapWhileParsingNamesTheCause() {
        var range = KVGrpc.getRangeMethod();
        var method = range.toBuilder().setResponseMarshaller(failingMarshaller()).build();
        var request = RangeRequest.getDefaultInstance();

        Status status = failureOf(() -> client.call(method, request));

        assertEquals(Status.Code.RESOURCE_EXHAUSTED, status.getCode());
        assertTrue(String.valueOf(status.getDescription()).contains("ran out of memory"));
    }

    /** A connection needs two threads: one connects, and one reads. */
    @Test
    void connectionIsRetriedIfAThreadCannotBeCreated() {
        for (int failingThread : new int[] {1, 2}) {
            var count = new AtomicInteger();
            ThreadFactory threads =
                    task -> {
                        if (count.incrementAndGet() == failingThread) throw error;
                        return Thread.ofVirtual().unstarted(task);
                    };
            var transport = new RpcClient(configFor(endpoint), ClientPolicy.APPLICATION, threads);
            try (Client other = Clients.over(transport)) {
                assertTrue(other.kv().get("a").isEmpty());
            }
        }
    }

    @Test
    void errorInALeaseListenerDoesNotStopRenewals() throws InterruptedException {
        cluster.ttlSeconds = Duration.ofMinutes(10).toSeconds();
        cluster.createLease(1);
        cluster.createLease(2);
        var renewed = new LinkedBlockingQueue<Long>();
        var first =
                client.leases()
                        .keepAlive(
                                1,
                                response -> {
                                    renewed.add(response.getID());
                                    throw error;
                                });
        assertEquals(1, renewed.take());

        var second = client.leases().keepAlive(2, response -> renewed.add(response.getID()));

        assertEquals(2, renewed.take());
    }
}
