package io.quorate.api.client;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Optional;

/**
 * A bidirectional streaming RPC. One thread at a time may send, concurrently with one thread that
 * receives.
 */
public final class BidiStream<ReqT, RespT> implements ResponseStream<RespT> {
    /** The messages that are parsed ahead of the reader. Each can have megabytes. */
    private static final int PREFETCH_MESSAGES = 2;

    private final ClientCall<ReqT, RespT> call;

    // Guarded by this.
    private final ArrayDeque<RespT> receivedMessages = new ArrayDeque<>();
    private @Nullable Status finalStatus;
    private Metadata trailers = new Metadata();

    BidiStream(ClientCall<ReqT, RespT> call, Metadata metadata) {
        this.call = call;
        call.start(new Listener(), metadata);
        call.request(PREFETCH_MESSAGES);
    }

    /**
     * Sends a request, blocking while flow control holds back earlier ones. Does nothing once the
     * stream has ended; {@link #next} reports the final status.
     */
    public void send(ReqT request) {
        call.sendMessage(request);
    }

    /** Signals that no more requests will be sent. Responses may still arrive. */
    public void halfClose() {
        call.halfClose();
    }

    @Override
    public Optional<RespT> next() {

        Optional<RespT> message = Optional.empty();
        synchronized (this) {
            while (receivedMessages.isEmpty() && finalStatus == null) {
                awaitMessageOrClose();
            }
            if (!receivedMessages.isEmpty()) {
                message = Optional.of(receivedMessages.poll());
            } else if (finalStatus != null && !finalStatus.isOk()) {
                throw finalStatus.asRuntimeException(trailers);
            }
        }
        if (message.isPresent()) call.request(1);
        return message;
    }

    private void awaitMessageOrClose() {
        try {
            wait();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            finalStatus = Status.CANCELLED.withDescription("interrupted").withCause(e);
            call.cancel("interrupted", e);
        }
    }

    @Override
    public void close() {
        call.cancel("closed by the caller", null);
    }

    /** Runs on the connection's reader thread, so it only queues events and never blocks. */
    private final class Listener extends ClientCall.Listener<RespT> {
        @Override
        public void onMessage(RespT message) {
            synchronized (BidiStream.this) {
                receivedMessages.add(message);
                BidiStream.this.notifyAll();
            }
        }

        @Override
        public void onClose(Status status, Metadata responseTrailers) {
            synchronized (BidiStream.this) {
                if (finalStatus == null) {
                    finalStatus = status;
                    trailers = responseTrailers;
                }
                BidiStream.this.notifyAll();
            }
        }
    }
}
