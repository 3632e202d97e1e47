package io.quorate.e2e.watch;

import com.google.protobuf.ByteString;

import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.WatchCancelRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchProgressRequest;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.testing.Wait;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** A watch stream to a server that records all responses. */
final class WatchStream implements AutoCloseable {
    private static final long TIMEOUT_SECONDS = 120;

    private final StreamObserver<WatchRequest> requests;

    /** Guarded by {@code this}, as is {@link #closeCause}. */
    private final List<WatchResponse> responses = new ArrayList<>();

    private Throwable closeCause;

    WatchStream(EtcdClient client) {
        requests =
                client.watch
                        .withWaitForReady()
                        .watch(
                                new StreamObserver<>() {
                                    @Override
                                    public void onNext(WatchResponse message) {
                                        recordResponse(message);
                                    }

                                    @Override
                                    public void onError(Throwable failure) {
                                        onClosed(failure);
                                    }

                                    @Override
                                    public void onCompleted() {
                                        onClosed(
                                                new IllegalStateException(
                                                        "the server closed the stream"));
                                    }
                                });
    }

    static WatchCreateRequest.Builder keyRequest(String key) {
        return WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
    }

    static WatchCreateRequest.Builder rangeRequest(String key, String end) {
        return keyRequest(key).setRangeEnd(ByteString.copyFromUtf8(end));
    }

    private synchronized void recordResponse(WatchResponse message) {
        responses.add(message);
        notifyAll();
    }

    private synchronized void onClosed(Throwable failure) {
        closeCause = failure;
        notifyAll();
    }

    WatchStream createWatch(WatchCreateRequest.Builder request) {
        requests.onNext(WatchRequest.newBuilder().setCreateRequest(request).build());
        return this;
    }

    void cancelWatch(long id) {
        var cancel = WatchCancelRequest.newBuilder().setWatchId(id);
        requests.onNext(WatchRequest.newBuilder().setCancelRequest(cancel).build());
    }

    private void requestProgress() {
        var progress = WatchProgressRequest.getDefaultInstance();
        requests.onNext(WatchRequest.newBuilder().setProgressRequest(progress).build());
    }

    synchronized List<WatchResponse> responses() {
        return List.copyOf(responses);
    }

    /** Returns whether the stream is closed. */
    synchronized boolean isClosed() {
        return closeCause != null;
    }

    /** Waits for a matching response. Returns false if the stream closes first. */
    synchronized boolean awaitResponse(Predicate<WatchResponse> predicate) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        try {
            while (responses.stream().noneMatch(predicate)) {
                if (closeCause != null) return false;
                long remaining = deadline - System.nanoTime();
                if (remaining <= 0) {
                    throw new AssertionError("no match among " + responses.size() + " responses");
                }
                TimeUnit.NANOSECONDS.timedWait(this, remaining);
            }
            return true;
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Waits until the server reports progress up to a revision or cancels the watch. The progress
     * request is repeated, because a server ignores it while the watch is still catching up.
     */
    void awaitProgress(long revision) {
        Wait.until(() -> {
            if (hasReached(revision)) return true;
            if (isClosed()) throw new AssertionError("the stream closed", closeCause);
            requestProgress();
            pause();
            return false;
        });
    }

    private synchronized void pause() {
        try {
            wait(20);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private boolean hasReached(long revision) {
        return responses().stream()
                .anyMatch(message ->
                        message.getCanceled()
                                || isProgress(message)
                                        && message.getHeader().getRevision() >= revision);
    }

    static boolean isProgress(WatchResponse message) {
        return message.getWatchId() == -1 && !message.getCreated();
    }

    /** Returns all events in arrival order. */
    List<Event> events() {
        return responses().stream().flatMap(message -> message.getEventsList().stream()).toList();
    }

    @Override
    public void close() {
        if (!isClosed()) requests.onError(new IllegalStateException("closed by the test"));
    }
}
