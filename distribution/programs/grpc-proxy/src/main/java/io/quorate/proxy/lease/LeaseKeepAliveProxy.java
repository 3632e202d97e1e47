package io.quorate.proxy.lease;

import com.google.protobuf.InvalidProtocolBufferException;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.quorate.api.http.grpc.server.CoalescingTask;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.proxy.upstream.CallerMetadata;
import io.quorate.proxy.upstream.ProxyFailures;
import io.quorate.proxy.upstream.ReconnectingStream;
import io.quorate.proxy.upstream.Upstream;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

/**
 * Multiplexes the lease keep-alives of all clients onto one upstream stream per user. Every renewal
 * makes a round trip to a member, so a client never sees a TTL that its lease does not have.
 *
 * <p>This object's monitor guards all client and upstream streams.
 */
public final class LeaseKeepAliveProxy implements AutoCloseable {
    /** Maximum number of renewals in flight per client stream. */
    private static final int MAX_IN_FLIGHT_RENEWALS = 64;

    private final Upstream upstream;
    private final ThreadFactory threadFactory = Thread.ofVirtual().name("lease-", 0).factory();
    private final Map<CallerMetadata, UpstreamStream> upstreamStreams = new HashMap<>();

    public LeaseKeepAliveProxy(Upstream upstream) {
        this.upstream = upstream;
    }

    public ServerMethodDefinition<LeaseKeepAliveRequest, LeaseKeepAliveResponse>
            methodDefinition() {
        return ServerMethodDefinition.create(
                LeaseGrpc.getLeaseKeepAliveMethod(),
                (call, headers) ->
                        new ClientStream(call, CallerMetadata.of(headers).forSharedStream()));
    }

    private Executor executor() {
        return task -> threadFactory.newThread(task).start();
    }

    /** Closes all client streams with {@code UNAVAILABLE}, so that clients fail over. */
    @Override
    public synchronized void close() {
        Status stoppingStatus = Status.UNAVAILABLE.withDescription("the proxy is stopping");
        for (UpstreamStream stream : upstreamStreams.values()) {
            stream.clientStreams.forEach(call -> call.closeWith(stoppingStatus));
            stream.close();
        }
        upstreamStreams.clear();
    }

    /** A keep-alive request that awaits its response. */
    private record Renewal(ClientStream clientStream, LeaseKeepAliveRequest request) {}

    /** The upstream stream of one user. Members respond in request order. */
    private final class UpstreamStream
            implements ReconnectingStream.Handler<LeaseKeepAliveResponse> {
        private final CallerMetadata caller;
        private final ArrayDeque<Renewal> pendingRenewals = new ArrayDeque<>();
        private final Set<ClientStream> clientStreams = new HashSet<>();
        private final ReconnectingStream<LeaseKeepAliveResponse> stream;

        UpstreamStream(CallerMetadata caller) {
            this.caller = caller;
            this.stream =
                    new ReconnectingStream<>(
                            upstream,
                            LeaseGrpc.getLeaseKeepAliveMethod(),
                            caller,
                            this,
                            LeaseKeepAliveProxy.this,
                            MAX_IN_FLIGHT_RENEWALS,
                            executor());
        }

        void close() {
            stream.close();
            pendingRenewals.forEach(renewal -> renewal.clientStream.released.countDown());
        }

        void send(Renewal renewal) {
            pendingRenewals.add(renewal);
            if (stream.isConnected()) {
                stream.send(renewal.request);
            } else {
                stream.connectIfNeeded();
            }
        }

        @Override
        public boolean needsStream() {
            return !pendingRenewals.isEmpty();
        }

        @Override
        public void onConnected() {
            pendingRenewals.forEach(renewal -> stream.send(renewal.request));
        }

        @Override
        public LeaseKeepAliveResponse parse(byte[] message) throws InvalidProtocolBufferException {
            return LeaseKeepAliveResponse.parseFrom(message);
        }

        @Override
        public void onResponse(LeaseKeepAliveResponse response) {
            pendingRenewals.remove().clientStream.enqueueResponse(response);
        }

        @Override
        public void onDisconnected() {
            // Pending renewals are resent after reconnecting.
        }

        @Override
        public void onRejected(Status status) {
            List<Renewal> rejectedRenewals = List.copyOf(pendingRenewals);
            pendingRenewals.clear();
            for (Renewal renewal : rejectedRenewals) {
                renewal.clientStream.closeWith(status);
                renewal.clientStream.onRenewalEnded();
            }
        }
    }

    /** The keep-alive stream of one client. */
    private final class ClientStream extends ServerCall.Listener<LeaseKeepAliveRequest> {
        private final ServerCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call;
        private final UpstreamStream upstreamStream;
        private final ConcurrentLinkedQueue<LeaseKeepAliveResponse> responses =
                new ConcurrentLinkedQueue<>();
        private final CoalescingTask sendTask =
                new CoalescingTask(
                        executor(),
                        this::send,
                        failure -> closeWith(ProxyFailures.toStatus(failure)));
        private volatile @Nullable Status closeStatus;

        /** Opens when the call has ended and no renewal retains it. */
        private final CountDownLatch released = new CountDownLatch(1);

        // Guarded by the enclosing instance.
        private int pendingRenewalCount;
        private boolean halfClosed;
        private boolean ended;

        // Accessed only by send().
        private boolean headersSent;
        private boolean closed;

        ClientStream(
                ServerCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call,
                CallerMetadata caller) {
            this.call = call;
            synchronized (LeaseKeepAliveProxy.this) {
                this.upstreamStream = upstreamStreams.computeIfAbsent(caller, UpstreamStream::new);
                upstreamStream.clientStreams.add(this);
            }
            call.request(MAX_IN_FLIGHT_RENEWALS);
        }

        @Override
        public void onMessage(LeaseKeepAliveRequest request) {
            synchronized (LeaseKeepAliveProxy.this) {
                pendingRenewalCount++;
                // Drops unknown fields, which may be large.
                var idOnly = LeaseKeepAliveRequest.newBuilder().setID(request.getID()).build();
                upstreamStream.send(new Renewal(this, idOnly));
            }
        }

        @Override
        public void onHalfClose() {
            synchronized (LeaseKeepAliveProxy.this) {
                halfClosed = true;
                closeIfDone();
            }
        }

        private void closeIfDone() {
            if (halfClosed && pendingRenewalCount == 0) {
                closeWith(Status.OK);
            }
        }

        @Override
        public void onCancel() {
            onComplete();
        }

        /** Waits for the pending renewals, because the call is charged only until this returns. */
        @Override
        public void onComplete() {
            synchronized (LeaseKeepAliveProxy.this) {
                ended = true;
                upstreamStream.clientStreams.remove(this);
                if (upstreamStream.clientStreams.isEmpty()
                        && upstreamStreams.remove(upstreamStream.caller, upstreamStream)) {
                    upstreamStream.close();
                }
                if (pendingRenewalCount == 0
                        || upstreamStreams.get(upstreamStream.caller) != upstreamStream) {
                    return;
                }
            }
            try {
                released.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        void onRenewalEnded() {
            if (--pendingRenewalCount == 0 && ended) released.countDown();
        }

        void enqueueResponse(LeaseKeepAliveResponse response) {
            onRenewalEnded();
            responses.add(response);
            sendTask.schedule();
            closeIfDone();
        }

        /** Closes the stream after the queued responses are sent. The first status wins. */
        void closeWith(Status status) {
            if (closeStatus == null) {
                closeStatus = status;
            }
            sendTask.schedule();
        }

        private void send() {
            if (closed) {
                return;
            }
            // Read the status first, so that all responses that precede it are already in the
            // queue.
            Status status = closeStatus;
            SendBatch.run(this::sendResponses);
            if (status != null) {
                closed = true;
                call.close(status, new Metadata());
            }
        }

        private void sendResponses() {
            for (var response = responses.poll(); response != null; response = responses.poll()) {
                if (!headersSent) {
                    headersSent = true;
                    call.sendHeaders(new Metadata());
                }
                call.sendMessage(response);
                call.request(1);
            }
        }
    }
}
