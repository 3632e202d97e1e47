package io.quorate.e2e.watch;

import com.google.protobuf.ByteString;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchProgressRequest;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.history.WatchClient;
import io.quorate.engine.checker.WatchValidator.Events;
import io.quorate.engine.checker.WatchValidator.ObservedEvent;
import io.quorate.engine.checker.WatchValidator.Progress;
import io.quorate.engine.checker.WatchValidator.Request;
import io.quorate.engine.checker.WatchValidator.Response;
import io.quorate.engine.checker.WatchValidator.Session;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A watch that resumes after its last received revision whenever its stream ends, and records
 * everything that it receives. It uses manual flow control, so closing its {@link Gate} simulates a
 * client that stops reading.
 */
final class ResumingWatcher implements Runnable {
    private static final long TIMEOUT_SECONDS = 120;
    private static final long PROGRESS_REQUEST_INTERVAL_MILLIS = 100;

    /**
     * What to watch.
     *
     * @param key the start of the range
     * @param rangeEnd the end of the range, or empty for a single key
     * @param startRevision the start revision; at least 1
     */
    record Spec(
            String name,
            String key,
            String rangeEnd,
            long startRevision,
            boolean includePuts,
            boolean includeDeletes,
            boolean prevKv,
            boolean fragments) {
        private boolean covers(String candidate) {
            return rangeEnd.isEmpty()
                    ? candidate.equals(key)
                    : candidate.compareTo(key) >= 0 && candidate.compareTo(rangeEnd) < 0;
        }
    }

    /** Pauses readers while it is closed. Thread-safe. */
    static final class Gate {
        private boolean open = true;

        synchronized void setOpen(boolean open) {
            this.open = open;
            notifyAll();
        }

        private synchronized void awaitOpen() throws InterruptedException {
            while (!open) wait();
        }
    }

    private final Member member;
    private final Spec spec;
    private final Gate gate;
    private final AtomicLong nextRevision;
    private final List<Session> sessions = new ArrayList<>();
    private volatile long stopRevision = Long.MAX_VALUE;

    ResumingWatcher(Member member, Spec spec, Gate gate) {
        this.member = member;
        this.spec = spec;
        this.gate = gate;
        this.nextRevision = new AtomicLong(spec.startRevision);
    }

    String name() {
        return spec.name;
    }

    /** Makes the watcher stop once it has received everything up to this revision. */
    void stopAfter(long revision) {
        stopRevision = revision;
    }

    /** Returns the first revision that has not been received. */
    long nextRevision() {
        return nextRevision.get();
    }

    /** Returns the record of each stream, in order. Call it after the watcher has stopped. */
    List<Session> sessions() {
        return sessions;
    }

    @Override
    public void run() {
        try {
            while (nextRevision.get() <= stopRevision) runOneStream();
        } catch (InterruptedException e) {
            // Interrupted to simulate a client that disconnects.
        }
    }

    private void runOneStream() throws InterruptedException {
        List<Response> received = new ArrayList<>();
        long startRevision = nextRevision.get();
        Request request =
                new Request(
                        spec::covers,
                        startRevision,
                        spec.includePuts,
                        spec.includeDeletes,
                        spec.prevKv);
        sessions.add(new Session(request, received));
        try (EtcdClient client = new EtcdClient(member)) {
            ManualFlowStream stream = new ManualFlowStream();
            client.watch.withWaitForReady().watch(stream);
            stream.requests.onNext(createRequest(startRevision));
            List<ObservedEvent> fragments = new ArrayList<>();
            while (nextRevision.get() <= stopRevision) {
                gate.awaitOpen();
                Optional<WatchResponse> message = stream.take();
                if (message.isEmpty()) return;
                recordResponse(message.get(), fragments, received);
            }
        }
    }

    private WatchRequest createRequest(long startRevision) {
        WatchCreateRequest.Builder create =
                WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(spec.key))
                        .setRangeEnd(ByteString.copyFromUtf8(spec.rangeEnd))
                        .setStartRevision(startRevision)
                        .setPrevKv(spec.prevKv)
                        .setFragment(spec.fragments)
                        .setProgressNotify(true);
        if (!spec.includePuts) create.addFilters(WatchCreateRequest.FilterType.NOPUT);
        if (!spec.includeDeletes) create.addFilters(WatchCreateRequest.FilterType.NODELETE);
        return WatchRequest.newBuilder().setCreateRequest(create).build();
    }

    private void recordResponse(
            WatchResponse message, List<ObservedEvent> fragments, List<Response> received) {
        if (message.getCanceled()) {
            throw new AssertionError(spec.name + " was canceled: " + message);
        }
        if (message.getCreated()) return;
        long revision = message.getHeader().getRevision();
        if (message.getEventsCount() == 0) {
            received.add(new Progress(revision));
            nextRevision.accumulateAndGet(revision + 1, Math::max);
            return;
        }
        for (Event event : message.getEventsList()) {
            fragments.add(WatchClient.toObservedEvent(event));
        }
        if (message.getFragment()) return;
        received.add(new Events(revision, List.copyOf(fragments)));
        nextRevision.set(fragments.getLast().revision() + 1);
        fragments.clear();
    }

    /** A stream whose responses are requested one at a time. */
    private static final class ManualFlowStream
            implements ClientResponseObserver<WatchRequest, WatchResponse> {
        private final LinkedBlockingQueue<Optional<WatchResponse>> responses =
                new LinkedBlockingQueue<>();
        private ClientCallStreamObserver<WatchRequest> requests;
        private boolean responseRequested;

        @Override
        public void beforeStart(ClientCallStreamObserver<WatchRequest> stream) {
            requests = stream;
            stream.disableAutoRequestWithInitial(0);
        }

        /**
         * Returns the next response, or empty if the stream has ended. Requests progress while it
         * waits.
         */
        Optional<WatchResponse> take() throws InterruptedException {
            if (!responseRequested) requests.request(1);
            responseRequested = true;
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
            while (true) {
                Optional<WatchResponse> message =
                        responses.poll(PROGRESS_REQUEST_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
                if (message != null) {
                    responseRequested = false;
                    return message;
                }
                if (System.nanoTime() > deadline) {
                    throw new AssertionError("timed out waiting for a response");
                }
                var progress = WatchProgressRequest.getDefaultInstance();
                requests.onNext(WatchRequest.newBuilder().setProgressRequest(progress).build());
            }
        }

        @Override
        public void onNext(WatchResponse message) {
            responses.add(Optional.of(message));
        }

        @Override
        public void onError(Throwable failure) {
            responses.add(Optional.empty());
        }

        @Override
        public void onCompleted() {
            responses.add(Optional.empty());
        }
    }
}
