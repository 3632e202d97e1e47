package io.quorate.benchmarks.workload;

import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.RequestLoop;
import io.quorate.benchmarks.client.StreamingCall;
import io.quorate.benchmarks.timing.Histogram;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/** Generates lease keep-alives. Each client has its own stream with one renewal in flight. */
public final class KeepAliveGenerator implements LoadGenerator {
    /** Long enough that no lease expires during a run. */
    private static final long TTL_SECONDS = 3_600;

    private static final int GRANT_CONCURRENCY = 64;

    private final CompletableFuture<Void> failed = new CompletableFuture<>();
    private final List<Client> clients = new ArrayList<>();
    private volatile boolean measuring;

    public KeepAliveGenerator(int leases, int clients, GrpcConnections connections) {
        var grantMethod =
                GrpcConnections.unaryMethod(LeaseGrpc.getLeaseGrantMethod().getFullMethodName());
        byte[][] requests = new byte[leases][];
        for (int i = 0; i < requests.length; i++) {
            requests[i] = LeaseKeepAliveRequest.newBuilder().setID(i + 1L).build().toByteArray();
        }
        new RequestLoop(
                        connections,
                        grantMethod,
                        leases,
                        Math.min(leases, GRANT_CONCURRENCY),
                        KeepAliveGenerator::grantRequest)
                .run();
        for (int i = 0; i < clients; i++) {
            this.clients.add(new Client(connections, i, requests));
        }
        this.clients.forEach(Client::sendNext);
    }

    private static byte[] grantRequest(long index) {
        return LeaseGrantRequest.newBuilder()
                .setID(index + 1)
                .setTTL(TTL_SECONDS)
                .build()
                .toByteArray();
    }

    @Override
    public void startMeasuring() {
        measuring = true;
    }

    @Override
    public Histogram stopMeasuring() {
        measuring = false;
        Histogram merged = new Histogram();
        for (Client client : clients) {
            synchronized (client) {
                merged.add(client.latencies);
            }
        }
        return merged;
    }

    @Override
    public int closedLoopClients() {
        return clients.size();
    }

    @Override
    public CompletableFuture<Void> failed() {
        return failed;
    }

    private final class Client {
        private final Histogram latencies = new Histogram();
        private final byte[][] requests;
        private final SplittableRandom random;
        private final StreamingCall stream;
        private volatile long sentNanos;

        Client(GrpcConnections connections, int index, byte[][] requests) {
            this.requests = requests;
            this.random = new SplittableRandom(index);
            this.stream =
                    new StreamingCall(
                            connections.channelFor(index),
                            GrpcConnections.bidiStreamingMethod(
                                    LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName()),
                            response -> onResponse(),
                            failed);
        }

        void sendNext() {
            sentNanos = System.nanoTime();
            stream.send(requests[random.nextInt(requests.length)]);
        }

        private void onResponse() {
            if (measuring) {
                synchronized (this) {
                    latencies.record(System.nanoTime() - sentNanos);
                }
            }
            sendNext();
        }
    }
}
