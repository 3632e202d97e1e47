package io.quorate.engine.service.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import com.google.protobuf.ByteString;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.api.proto.WatchCancelRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchProgressRequest;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** A client for one Watch RPC, with manual flow control. */
public final class WatchClient implements AutoCloseable {
    private static final long TIMEOUT_SECONDS = 30;

    public final CompletableFuture<Status> closeStatus = new CompletableFuture<>();
    private final BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
    private final ClientCall<WatchRequest, WatchResponse> call;

    /** Opens a call that accepts any number of messages. */
    public WatchClient(ManagedChannel channel) {
        this(channel, new Metadata(), Integer.MAX_VALUE);
    }

    /**
     * Opens a call.
     *
     * @param messageCount how many messages to accept until {@link #request(int)} is called
     */
    public WatchClient(ManagedChannel channel, Metadata metadata, int messageCount) {
        call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(WatchResponse message) {
                        responses.add(message);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        closeStatus.complete(status);
                    }
                },
                metadata);
        if (messageCount > 0) {
            call.request(messageCount);
        }
    }

    public void request(int messageCount) {
        call.request(messageCount);
    }

    public void createWatch(WatchCreateRequest.Builder request) {
        call.sendMessage(WatchRequest.newBuilder().setCreateRequest(request).build());
    }

    public void createWatch(String key) {
        createWatch(keyRequest(key));
    }

    public static WatchCreateRequest.Builder keyRequest(String key) {
        return WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
    }

    public static WatchCreateRequest.Builder rangeRequest(String key, String rangeEnd) {
        return keyRequest(key).setRangeEnd(ByteString.copyFromUtf8(rangeEnd));
    }

    public void cancelWatch(long id) {
        call.sendMessage(
                WatchRequest.newBuilder()
                        .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                        .build());
    }

    public void requestProgress() {
        call.sendMessage(
                WatchRequest.newBuilder()
                        .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                        .build());
    }

    public void send(WatchRequest request) {
        call.sendMessage(request);
    }

    public void halfClose() {
        call.halfClose();
    }

    public WatchResponse next() {
        try {
            WatchResponse message = responses.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            assertNotNull(
                    message, () -> "no message received; call status: " + closeStatus.getNow(null));
            return message;
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Returns the next message in a compact form, such as {@code 0 created @1}. */
    public String nextFormatted() {
        return format(next());
    }

    public void expect(String... expected) {
        for (String message : expected) {
            assertEquals(message, nextFormatted());
        }
    }

    public Status awaitCloseStatus() {
        return closeStatus.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }

    static String format(WatchResponse message) {
        StringBuilder text = new StringBuilder().append(message.getWatchId());
        if (message.getCreated()) {
            text.append(" created");
        }
        if (message.getCanceled()) {
            text.append(" canceled");
        }
        if (message.getCompactRevision() != 0) {
            text.append(" compacted ").append(message.getCompactRevision());
        }
        text.append(" @").append(message.getHeader().getRevision());
        if (message.getFragment()) {
            text.append(" more");
        }
        if (!message.getCancelReason().isEmpty()) {
            text.append(": ").append(message.getCancelReason());
        }
        if (message.getEventsCount() > 0) {
            text.append(
                    message.getEventsList().stream()
                            .map(WatchClient::format)
                            .collect(Collectors.joining(", ", ": ", "")));
        }
        return text.toString();
    }

    private static String format(Event event) {
        String change =
                event.getType()
                        + " "
                        + event.getKv().getKey().toStringUtf8()
                        + "="
                        + event.getKv().getValue().toStringUtf8()
                        + " "
                        + event.getKv().getModRevision();
        return event.hasPrevKv()
                ? change + " was " + event.getPrevKv().getValue().toStringUtf8()
                : change;
    }

    @Override
    public void close() {
        call.cancel("test finished", null);
    }

    /** Returns whether a message has arrived that was not read. */
    public boolean hasMessage() {
        return !responses.isEmpty();
    }
}
