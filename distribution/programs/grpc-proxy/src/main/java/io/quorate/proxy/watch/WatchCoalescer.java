package io.quorate.proxy.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.quorate.api.common.WatchExtensions;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.proxy.namespace.Namespace;
import io.quorate.proxy.upstream.CallerMetadata;
import io.quorate.proxy.upstream.Upstream;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Serves the watches of all clients from as few upstream watches as possible.
 *
 * <p>Each client watch starts with a dedicated {@link UpstreamWatch} that is created with the
 * client's token, so the member checks permissions and compaction and replays history. Once it has
 * caught up with the shared upstream watch for its range, it joins that one and the dedicated watch
 * is canceled:
 *
 * <pre>
 *   create --&gt; dedicated --(caught up)--&gt; shared --&gt; canceled
 *                  ^                        |
 *                  |                        | client queue full
 *                  +---(queue drained)-- lagging
 * </pre>
 *
 * A lagging client gets its own upstream stream, which is read only as fast as the client reads,
 * until it has caught up.
 *
 * <p>Invariants for each client watch:
 *
 * <ul>
 *   <li>It receives every event from its start revision exactly once and in order, regardless of
 *       failures of connections, members or other clients, or else it is canceled.
 *   <li>A progress notification never covers an event that has not been sent.
 *   <li>Its permissions are checked on creation and again after the upstream connection is lost.
 *   <li>It ends when its user loses access, so it is shared only with watches of that user.
 *   <li>It ends with the session of an external user, whose watches are therefore never shared.
 *   <li>A slow client does not delay other clients.
 * </ul>
 *
 * <p>This object's monitor guards all watches and streams. Nothing blocks while it is held;
 * outgoing messages are queued.
 */
public final class WatchCoalescer implements AutoCloseable {
    private static final String DUPLICATE_WATCH_ID_MESSAGE =
            "mvcc: duplicate watch ID provided on the WatchStream";

    /** The watch ID of a response that applies to the whole stream or to no watch. */
    static final long NO_WATCH_ID = -1;

    final WatchMemory memory;

    private final Upstream upstream;
    private final Namespace namespace;
    private final Map<CallerMetadata, UpstreamWatchStream> sharedStreams = new HashMap<>();

    /** Dedicated upstream streams of lagging clients. */
    private final Map<ClientWatchStream, UpstreamWatchStream> catchUpStreams = new HashMap<>();

    /** The shared upstream watch for each range and user. */
    private final Map<UpstreamWatch.SharingKey, UpstreamWatch> sharedWatches = new HashMap<>();

    private final Set<ClientWatchStream> clientStreams = new HashSet<>();
    private final ThreadFactory threadFactory = Thread.ofVirtual().name("watch-", 0).factory();
    private final ScheduledThreadPoolExecutor timer;
    private final Counter coalescedEvents;
    private ResponseHeader latestHeader = ResponseHeader.getDefaultInstance();
    private boolean closed;

    public WatchCoalescer(
            Upstream upstream, Namespace namespace, MemoryPool pool, MetricRegistry metrics) {
        this.upstream = upstream;
        this.namespace = namespace;
        this.memory = new WatchMemory(pool, upstream.responseMemory().pool());
        this.timer =
                new ScheduledThreadPoolExecutor(
                        1, Thread.ofPlatform().daemon().name("watch-timer").factory());
        timer.scheduleWithFixedDelay(this::tick, 1, 1, TimeUnit.SECONDS);
        metrics.gauge(
                "etcd_grpc_proxy_watchers_coalescing_total",
                "Number of client watches minus the number of upstream watches.",
                this::coalescedWatchCount);
        this.coalescedEvents =
                metrics.counter(
                        "etcd_grpc_proxy_events_coalescing_total",
                        "Number of watch responses sent to clients beyond those received from"
                                + " members.");
    }

    public ServerMethodDefinition<WatchRequest, SerializedWatchResponse> methodDefinition() {
        MethodDescriptor<WatchRequest, WatchResponse> descriptor = WatchGrpc.getWatchMethod();
        return ServerMethodDefinition.create(
                descriptor.toBuilder(
                                descriptor.getRequestMarshaller(),
                                SerializedWatchResponse.Marshaller.INSTANCE)
                        .build(),
                (call, headers) ->
                        registerClientStream(
                                new ClientWatchStream(
                                        this, call, CallerMetadata.of(headers).forSharedStream())));
    }

    /** Returns an executor for tasks that may block. */
    Executor executor() {
        return task -> threadFactory.newThread(task).start();
    }

    private synchronized double coalescedWatchCount() {
        long clientWatchCount =
                clientStreams.stream()
                        .mapToLong(clientStream -> clientStream.watchers.size())
                        .sum();
        long upstreamWatchCount =
                allUpstreamStreams().stream()
                        .mapToLong(stream -> stream.upstreamWatches.size())
                        .sum();
        return Math.max(0, clientWatchCount - upstreamWatchCount);
    }

    // ---- client requests

    private synchronized ClientWatchStream registerClientStream(ClientWatchStream clientStream) {
        if (closed) {
            clientStream.close(stoppingStatus());
        } else {
            clientStreams.add(clientStream);
        }
        return clientStream;
    }

    /**
     * Starts creating a watch. Either {@link ClientWatchStream#onCreated} or {@link
     * ClientWatchStream#onCreateRejected} is called with the result.
     *
     * @return a future that completes when no upstream stream queues the request
     */
    synchronized CompletableFuture<Void> createWatch(
            ClientWatchStream clientStream, WatchCreateRequest request) {
        if (!clientStreams.contains(clientStream)) {
            return CompletableFuture.allOf();
        }
        long id = request.getWatchId();
        if (id != 0 && clientStream.watchers.containsKey(id)) {
            clientStream.onCreateRejected(rejection(DUPLICATE_WATCH_ID_MESSAGE));
            return CompletableFuture.allOf();
        }
        CoalescingKey key =
                CoalescingKey.of(namespace.translateWatchRequest(request), clientStream.caller);
        ClientWatch watcher = new ClientWatch(clientStream, key, request.getProgressNotify(), id);
        if (!memory.tryCharge(watcher)) {
            clientStream.onCreateRejected(rejection(ServerMemory.OVERLOAD_MESSAGE));
            return CompletableFuture.allOf();
        }
        UpstreamWatch watch = new UpstreamWatch(key, request.getStartRevision());
        clientStream.pendingCreate = watcher;
        watch.add(watcher);
        sharedStreamFor(clientStream.caller).open(watch);
        return watch.creation;
    }

    /** Returns the response to a create request that the proxy rejects. */
    WatchResponse rejection(String reason) {
        return WatchResponse.newBuilder()
                .setHeader(latestHeader)
                .setWatchId(NO_WATCH_ID)
                .setCreated(true)
                .setCanceled(true)
                .setCancelReason(reason)
                .build();
    }

    synchronized void cancelWatch(ClientWatchStream clientStream, long id) {
        ClientWatch watcher = clientStream.watchers.remove(id);
        if (watcher != null) {
            detach(watcher);
            clientStream.send(
                    WatchResponse.newBuilder()
                            .setHeader(latestHeader)
                            .setWatchId(id)
                            .setCanceled(true)
                            .build());
        }
    }

    /**
     * Handles a client's progress request. Like a member, the proxy does not respond while one of
     * the client's watches is lagging; the client has to retry.
     */
    synchronized void requestProgress(ClientWatchStream clientStream) {
        Set<UpstreamWatchStream> upstreamStreams = new HashSet<>();
        for (ClientWatch watcher : clientStream.watchers.values()) {
            if (watcher.upstreamWatch == null) {
                return;
            }
            upstreamStreams.add(watcher.upstreamWatch.stream);
        }
        ProgressRequest request = new ProgressRequest(clientStream, upstreamStreams);
        List.copyOf(upstreamStreams).forEach(stream -> stream.enqueueProgressRequest(request));
    }

    /**
     * A client's pending progress request.
     *
     * @param pendingStreams the upstream streams that have not responded yet
     */
    record ProgressRequest(
            ClientWatchStream clientStream, Set<UpstreamWatchStream> pendingStreams) {}

    /** Resumes a client's lagging watches after it has drained its queue. */
    synchronized void catchUp(ClientWatchStream clientStream) {
        if (!clientStreams.contains(clientStream)) {
            return;
        }
        if (!catchUpStreams.containsKey(clientStream) && !memory.tryAddCatchUpStream()) {
            return; // The next tick retries.
        }
        UpstreamWatchStream stream =
                catchUpStreams.computeIfAbsent(
                        clientStream,
                        unused ->
                                new UpstreamWatchStream(
                                        this,
                                        upstream,
                                        clientStream.caller,
                                        Optional.of(clientStream)));
        stream.resume();
        if (!memory.hasRoomForEvents()) return; // The next tick retries.
        Map<CoalescingKey, UpstreamWatch> upstreamWatches = new HashMap<>();
        for (ClientWatch watcher : clientStream.laggingWatchers) {
            UpstreamWatch watch =
                    upstreamWatches.computeIfAbsent(
                            watcher.key, key -> new UpstreamWatch(key, watcher.nextRevision));
            watch.nextRevision = Math.min(watch.nextRevision, watcher.nextRevision);
            watch.add(watcher);
        }
        clientStream.laggingWatchers.clear();
        upstreamWatches.values().forEach(stream::open);
    }

    synchronized void close(ClientWatchStream clientStream) {
        clientStream.onEnded();
        endWatches(clientStream);
    }

    /**
     * Makes a client log in again and resume its watches. It first learns the progress of each, so
     * that an idle watch does not resume at a compacted revision.
     */
    private void suspend(ClientWatchStream clientStream, String reason) {
        for (ClientWatch watcher : clientStream.watchers.values()) {
            long revision = watcher.resumeRevision() - 1;
            if (revision > 0 && revision <= latestHeader.getRevision()) {
                clientStream.send(
                        WatchResponse.newBuilder()
                                .setHeader(latestHeader.toBuilder().setRevision(revision))
                                .setWatchId(watcher.id)
                                .build());
            }
        }
        endWatches(clientStream);
        clientStream.closeWhenDrained(Status.UNAVAILABLE.withDescription(reason));
    }

    private void endWatches(ClientWatchStream clientStream) {
        clientStreams.remove(clientStream);
        clientStream.watchers.values().forEach(this::detach);
        clientStream.watchers.clear();
        if (clientStream.pendingCreate != null) {
            detach(clientStream.pendingCreate);
            clientStream.pendingCreate = null;
        }
        UpstreamWatchStream catchUpStream = catchUpStreams.remove(clientStream);
        if (catchUpStream != null) {
            catchUpStream.close();
            memory.removeCatchUpStream();
        }
    }

    /** Ends a client watch. */
    private void detach(ClientWatch watcher) {
        memory.release(watcher);
        UpstreamWatch watch = watcher.upstreamWatch;
        if (watch == null) {
            watcher.stream.laggingWatchers.remove(watcher);
        } else {
            watch.remove(watcher);
            closeIfUnused(watch);
        }
    }

    private void closeIfUnused(UpstreamWatch watch) {
        if (watch.watchers.isEmpty()) {
            sharedWatches.remove(watch.sharingKey(), watch);
            watch.stream.close(watch);
        }
    }

    // ---- upstream responses

    /** Strips the namespace prefix from a serialized response. */
    byte[] stripNamespace(byte[] response) {
        return namespace.translateWatchResponse(response);
    }

    private UpstreamWatchStream sharedStreamFor(CallerMetadata caller) {
        return sharedStreams.computeIfAbsent(
                caller, key -> new UpstreamWatchStream(this, upstream, key, Optional.empty()));
    }

    private List<UpstreamWatchStream> allUpstreamStreams() {
        List<UpstreamWatchStream> result = new ArrayList<>(sharedStreams.values());
        result.addAll(catchUpStreams.values());
        return result;
    }

    /** Called when the member has created or recreated an upstream watch. */
    void onCreated(UpstreamWatch watch, WatchResponse response) {
        sharedWatches.remove(watch.sharingKey(), watch);
        UnknownFieldSet extensions = response.getUnknownFields();
        watch.sessionBound = extensions.hasField(WatchExtensions.SESSION_BOUND_FIELD);
        watch.user =
                ByteString.copyFrom(
                        extensions.getField(WatchExtensions.USER_FIELD).getLengthDelimitedList());
        long nextRevision = response.getHeader().getRevision() + 1;
        long startRevision = watch.nextRevision == 0 ? nextRevision : watch.nextRevision;
        watch.nextRevision = startRevision;
        watch.established = true;
        ClientWatch firstWatcher = watch.watchers.iterator().next();
        boolean startsInFuture =
                firstWatcher == firstWatcher.stream.pendingCreate && startRevision > nextRevision;
        if (firstWatcher == firstWatcher.stream.pendingCreate) {
            firstWatcher.nextRevision = startRevision;
            firstWatcher.stream.onCreated(response);
        }
        if (startsInFuture) {
            // A member sends no progress notifications on a stream that has a watch with a future
            // start revision, so restart the upstream watch at the next revision.
            watch.nextRevision = nextRevision;
        }
        tryCoalesce(watch);
        if (startsInFuture && watch.established) {
            watch.stream.reopen(watch);
        }
    }

    /** Called when the member has rejected the creation of an upstream watch. */
    void onCreateRejected(UpstreamWatch watch, WatchResponse response) {
        sharedWatches.remove(watch.sharingKey(), watch);
        for (ClientWatch watcher : List.copyOf(watch.watchers)) {
            watch.remove(watcher);
            if (watcher == watcher.stream.pendingCreate) {
                memory.release(watcher);
                watcher.stream.onCreateRejected(response);
            } else if (isInvalidToken(response.getCancelReason())) {
                suspend(watcher.stream, response.getCancelReason());
            } else {
                cancelWatcher(watcher, response.toBuilder().clearCreated());
            }
        }
    }

    private static boolean isInvalidToken(String reason) {
        return reason.endsWith("invalid auth token")
                || reason.endsWith("revision of auth store is old")
                || reason.endsWith("user name is empty");
    }

    private void cancelWatcher(ClientWatch watcher, WatchResponse.Builder response) {
        memory.release(watcher);
        watcher.stream.watchers.remove(watcher.id);
        if (response.getCompactRevision() == 0) watcher.stream.progressPause.start();
        watcher.stream.send(response.setWatchId(watcher.id).build());
    }

    /** Sends a response's events to the attached client watches that have not received them. */
    void onEvents(UpstreamWatch watch, UpstreamWatchResponse response) {
        EventBatch batch = EventBatch.of(response, watch.key.template().getFragment());
        long lastRevision = response.events().lastRevision();
        boolean hasRoom = memory.hasRoomForEvents();
        for (Iterator<ClientWatch> iterator = watch.watchers.iterator(); iterator.hasNext(); ) {
            ClientWatch watcher = iterator.next();
            if (watcher.nextRevision > lastRevision) {
                continue;
            }
            boolean fits = batch.needsCopy(watcher) ? memory.hasRoomForEvents() : hasRoom;
            if (fits && (watch.stream.isCatchUpStream() || watcher.stream.hasCapacity())) {
                batch.sendTo(watcher);
            } else {
                watcher.nextRevision = watcher.resumeRevision();
                watcher.upstreamWatch = null;
                iterator.remove();
                watcher.stream.markLagging(watcher);
            }
        }
        coalescedEvents.add(Math.max(0, watch.watchers.size() - 1));
        watch.nextRevision = lastRevision + 1;
        closeIfUnused(watch);
        tryCoalesce(watch);
    }

    /**
     * Forwards a progress notification: all events up to the header's revision have been received.
     */
    void onProgress(UpstreamWatch watch, ResponseHeader header) {
        for (ClientWatch watcher : watch.watchers) {
            if (watcher.progressNotify && watcher.nextRevision <= header.getRevision() + 1) {
                watcher.stream.send(
                        WatchResponse.newBuilder()
                                .setHeader(header)
                                .setWatchId(watcher.id)
                                .build());
            }
        }
        advanceRevision(watch, header.getRevision());
    }

    /** Records that the upstream watch has received all events up to this revision. */
    void advanceRevision(UpstreamWatch watch, long revision) {
        watch.nextRevision = Math.max(watch.nextRevision, revision + 1);
        tryCoalesce(watch);
        if (watch.established && watch.stream.isCatchUpStream() && !hasSharedWatch(watch)) {
            // The client has caught up and there is no shared watch to join, so create a shared
            // watch.
            UpstreamWatch sharedWatch = new UpstreamWatch(watch.key, watch.nextRevision);
            moveWatchers(watch, sharedWatch);
            sharedStreamFor(watch.stream.caller).open(sharedWatch);
        }
    }

    private boolean hasSharedWatch(UpstreamWatch watch) {
        UpstreamWatch sharedWatch = sharedWatches.get(watch.sharingKey());
        return sharedWatch != null && sharedWatch.established && !watch.sessionBound;
    }

    /**
     * Handles one upstream stream's progress response, and responds to the client once all streams
     * have responded.
     */
    void onProgressResponse(
            ProgressRequest request, UpstreamWatchStream stream, ResponseHeader header) {
        ClientWatchStream clientStream = request.clientStream();
        request.pendingStreams().remove(stream);
        if (!request.pendingStreams().isEmpty() || clientStream.watchers.isEmpty()) {
            return;
        }
        if (clientStream.progressPause.isActive()) {
            clientStream.progressPostponed = true;
            return;
        }
        long revision = header.getRevision();
        for (ClientWatch watcher : clientStream.watchers.values()) {
            if (watcher.upstreamWatch == null) {
                return;
            }
            revision = Math.min(revision, watcher.resumeRevision() - 1);
        }
        clientStream.sendProgress(header.toBuilder().setRevision(revision).build());
    }

    /**
     * Moves the client watches to the shared watch for their range if they have caught up with it.
     * If there is no shared watch, the given watch becomes the shared watch, unless it is on a
     * lagging client's stream.
     */
    private void tryCoalesce(UpstreamWatch watch) {
        if (watch.sessionBound) {
            sharedWatches.remove(watch.sharingKey(), watch);
            return;
        }
        UpstreamWatch sharedWatch = sharedWatches.get(watch.sharingKey());
        if (sharedWatch == watch || !watch.established) {
            return;
        }
        if (sharedWatch == null || !sharedWatch.established) {
            if (!watch.stream.isCatchUpStream()) {
                sharedWatches.put(watch.sharingKey(), watch);
            }
        } else if (watch.nextRevision < sharedWatch.nextRevision) {
            watch.stream.requestProgress();
        } else {
            moveWatchers(watch, sharedWatch);
        }
    }

    private static void moveWatchers(UpstreamWatch from, UpstreamWatch to) {
        for (ClientWatch watcher : List.copyOf(from.watchers)) {
            from.remove(watcher);
            to.add(watcher);
        }
        from.stream.close(from);
    }

    /**
     * Called when the member has canceled an upstream watch, because of compaction or a lost
     * permission. Client watches that need no compacted revision continue on a new upstream watch.
     */
    void onCanceled(UpstreamWatch watch, WatchResponse response) {
        sharedWatches.remove(watch.sharingKey(), watch);
        long compactRevision = response.getCompactRevision();
        UpstreamWatch replacementWatch = new UpstreamWatch(watch.key, Long.MAX_VALUE);
        for (ClientWatch watcher : List.copyOf(watch.watchers)) {
            watch.remove(watcher);
            if (compactRevision != 0 && watcher.nextRevision >= compactRevision) {
                replacementWatch.nextRevision =
                        Math.min(replacementWatch.nextRevision, watcher.nextRevision);
                replacementWatch.add(watcher);
            } else {
                cancelWatcher(watcher, response.toBuilder());
            }
        }
        if (!replacementWatch.watchers.isEmpty()) {
            watch.stream.open(replacementWatch);
        }
    }

    /**
     * Called when a stream's connection is lost. Its watches are recreated on reconnect. Client
     * watches of other users move to their own streams, so that their own permissions are checked.
     */
    void onDisconnected(UpstreamWatchStream stream) {
        for (UpstreamWatch watch : List.copyOf(stream.upstreamWatches)) {
            watch.established = false;
            Map<CallerMetadata, UpstreamWatch> watchesByCaller = new HashMap<>();
            for (ClientWatch watcher : List.copyOf(watch.watchers)) {
                CallerMetadata caller = watcher.stream.caller;
                if (!caller.equals(stream.caller)) {
                    long nextRevision = watch.nextRevision;
                    watch.remove(watcher);
                    watchesByCaller
                            .computeIfAbsent(
                                    caller, key -> new UpstreamWatch(watch.key, nextRevision))
                            .add(watcher);
                }
            }
            closeIfUnused(watch);
            watchesByCaller.forEach(
                    (caller, callerWatch) -> sharedStreamFor(caller).open(callerWatch));
        }
    }

    /** Closes the client streams of a caller that the cluster has permanently rejected. */
    void onRejected(UpstreamWatchStream stream, Status status) {
        Set<ClientWatchStream> affectedStreams = new HashSet<>();
        for (UpstreamWatch watch : stream.upstreamWatches) {
            watch.watchers.forEach(watcher -> affectedStreams.add(watcher.stream));
        }
        affectedStreams.forEach(clientStream -> clientStream.close(status));
    }

    void updateLatestHeader(ResponseHeader header) {
        if (header.getRevision() >= latestHeader.getRevision()) {
            latestHeader = header;
        }
    }

    // ---- timer and shutdown

    private synchronized void tick() {
        for (ClientWatchStream clientStream : clientStreams) {
            if (!clientStream.laggingWatchers.isEmpty()) clientStream.scheduleCatchUp();
            if (clientStream.progressPostponed) {
                clientStream.progressPostponed = false;
                requestProgress(clientStream);
            }
        }
        for (UpstreamWatchStream stream : allUpstreamStreams()) {
            if (stream.upstreamWatches.isEmpty() && stream.markIdle()) {
                sharedStreams.remove(stream.caller, stream);
                if (catchUpStreams.values().remove(stream)) memory.removeCatchUpStream();
                stream.close();
            } else {
                stream.tick();
            }
        }
    }

    private static Status stoppingStatus() {
        return Status.UNAVAILABLE.withDescription("the proxy is stopping");
    }

    /** Closes all client streams with {@code UNAVAILABLE}, so that clients fail over. */
    @Override
    public synchronized void close() {
        closed = true;
        timer.shutdownNow();
        List.copyOf(clientStreams).forEach(clientStream -> clientStream.close(stoppingStatus()));
        allUpstreamStreams().forEach(UpstreamWatchStream::close);
        sharedStreams.clear();
        catchUpStreams.keySet().forEach(clientStream -> memory.removeCatchUpStream());
        catchUpStreams.clear();
    }
}
