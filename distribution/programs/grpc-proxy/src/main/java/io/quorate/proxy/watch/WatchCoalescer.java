package io.quorate.proxy.watch;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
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
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * All watches of the proxy's clients, and the fewer ones at members that serve them (GP-04, GP-05).
 *
 * <p>A {@link UpstreamWatch} is a watch at a member. Every watch of a client begins with a feed of
 * its own, made with its client's token: the member looks at its rights, finds what is compacted,
 * and tells what has happened since its start. As soon as it has seen all that the shared feed of
 * its range has brought, it joins that one, and its own ends:
 *
 * <pre>
 *   create -> own feed --(has seen as much as the shared one)--> shared feed --> ended
 *               ^                                                    |
 *               +-- the client reads again --- behind &lt;-- its client does not read
 * </pre>
 *
 * A client that was behind gets a stream to a member of its own, which is read as fast as the
 * client reads, until it has caught up.
 *
 * <p>Laws, for each watch of a client:
 *
 * <ul>
 *   <li>It sees every event from its start on, once, in order, whatever happens to connections,
 *       members and other clients; or it is told that it missed some.
 *   <li>Progress that it is told of never covers an event that it has not been sent before.
 *   <li>Its rights are looked at when it is created, and again when its connection to a member was
 *       lost.
 *   <li>It costs the others nothing that its client does not read.
 * </ul>
 *
 * <p>This object's monitor guards all watches, feeds and streams. Nothing waits with it held: what
 * is to be sent goes into queues.
 */
public final class WatchCoalescer implements AutoCloseable {
    private static final String DUPLICATE_ID =
            "mvcc: duplicate watch ID provided on the WatchStream";

    /** On the wire: all watches of a stream, or none of them. */
    static final long NO_WATCH_ID = -1;

    private final Upstream upstream;
    private final Namespace namespace;
    private final Map<CallerMetadata, UpstreamWatchStream> streams = new HashMap<>();

    /** Those of clients that were behind. */
    private final Map<ClientWatchStream, UpstreamWatchStream> catchUpStreams = new HashMap<>();

    /** Which feed the watches of a range join. */
    private final Map<CoalescingKey, UpstreamWatch> sharedWatches = new HashMap<>();

    private final Set<ClientWatchStream> clientStreams = new HashSet<>();
    private final ThreadFactory threads = Thread.ofVirtual().name("watch-", 0).factory();
    private final ScheduledThreadPoolExecutor timer;
    private final Counter coalescedEvents;
    private ResponseHeader latestHeader = ResponseHeader.getDefaultInstance();
    private boolean closed;

    public WatchCoalescer(Upstream upstream, Namespace namespace, MetricRegistry metrics) {
        this.upstream = upstream;
        this.namespace = namespace;
        this.timer =
                new ScheduledThreadPoolExecutor(
                        1, Thread.ofPlatform().daemon().name("watch-timer").factory());
        timer.scheduleWithFixedDelay(this::tick, 1, 1, TimeUnit.SECONDS);
        metrics.gauge(
                "etcd_grpc_proxy_watchers_coalescing_total",
                "Watches of clients beyond those that the proxy has at members.",
                this::coalescedWatchCount);
        this.coalescedEvents =
                metrics.counter(
                        "etcd_grpc_proxy_events_coalescing_total",
                        "Events sent to clients beyond those that came from members.");
    }

    public ServerMethodDefinition<WatchRequest, SerializedWatchResponse> method() {
        MethodDescriptor<WatchRequest, WatchResponse> descriptor = WatchGrpc.getWatchMethod();
        return ServerMethodDefinition.create(
                descriptor.toBuilder(
                                descriptor.getRequestMarshaller(),
                                SerializedWatchResponse.Marshaller.INSTANCE)
                        .build(),
                (call, headers) ->
                        open(
                                new ClientWatchStream(
                                        this, call, CallerMetadata.of(headers).forSharedStream())));
    }

    /** Runs tasks on threads that may wait. */
    Executor executor() {
        return task -> threads.newThread(task).start();
    }

    private synchronized double coalescedWatchCount() {
        long watchers = clientStreams.stream().mapToLong(call -> call.watchers.size()).sum();
        long upstreamWatches =
                allStreams().stream().mapToLong(stream -> stream.upstreamWatches.size()).sum();
        return Math.max(0, watchers - upstreamWatches);
    }

    // ---- clients

    private synchronized ClientWatchStream open(ClientWatchStream call) {
        if (closed) {
            call.close(stoppingStatus());
        } else {
            clientStreams.add(call);
        }
        return call;
    }

    /**
     * {@link ClientWatchStream#onCreated} or {@link ClientWatchStream#onCreateRejected} follows.
     */
    synchronized void create(ClientWatchStream call, WatchCreateRequest request) {
        if (!clientStreams.contains(call)) {
            return;
        }
        long id = request.getWatchId();
        if (id != 0 && call.watchers.containsKey(id)) {
            call.onCreateRejected(
                    WatchResponse.newBuilder()
                            .setHeader(latestHeader)
                            .setWatchId(NO_WATCH_ID)
                            .setCreated(true)
                            .setCanceled(true)
                            .setCancelReason(DUPLICATE_ID)
                            .build());
            return;
        }
        CoalescingKey key = CoalescingKey.of(namespace.watchRequest(request), call.caller);
        UpstreamWatch watch = new UpstreamWatch(key, request.getStartRevision());
        call.pendingCreate = new ClientWatch(call, key, request.getProgressNotify(), id);
        watch.add(call.pendingCreate);
        stream(call.caller).open(watch);
    }

    synchronized void cancel(ClientWatchStream call, long id) {
        ClientWatch watcher = call.watchers.remove(id);
        if (watcher != null) {
            detach(watcher);
            call.send(
                    WatchResponse.newBuilder()
                            .setHeader(latestHeader)
                            .setWatchId(id)
                            .setCanceled(true)
                            .build());
        }
    }

    /**
     * Finds out how far all watches of the call are (WA-25). As from a member, there is no answer
     * while one of them is behind: the client asks again.
     */
    synchronized void requestProgress(ClientWatchStream call) {
        Set<UpstreamWatchStream> upstreamStreams = new HashSet<>();
        for (ClientWatch watcher : call.watchers.values()) {
            if (watcher.upstream == null) {
                return;
            }
            upstreamStreams.add(watcher.upstream.stream);
        }
        ProgressRequest request = new ProgressRequest(call, upstreamStreams);
        List.copyOf(upstreamStreams).forEach(stream -> stream.enqueueProgressRequest(request));
    }

    /**
     * How far the watches of a call are.
     *
     * @param pendingStreams streams that have not answered yet
     */
    record ProgressRequest(ClientWatchStream call, Set<UpstreamWatchStream> pendingStreams) {}

    /** The client has read what waited for it: its watches that were behind go on. */
    synchronized void catchUp(ClientWatchStream call) {
        if (!clientStreams.contains(call)) {
            return;
        }
        UpstreamWatchStream stream =
                catchUpStreams.computeIfAbsent(
                        call,
                        unused ->
                                new UpstreamWatchStream(
                                        this, upstream, call.caller, Optional.of(call)));
        stream.resume();
        Map<CoalescingKey, UpstreamWatch> upstreamWatches = new HashMap<>();
        for (ClientWatch watcher : call.laggingWatchers) {
            UpstreamWatch watch =
                    upstreamWatches.computeIfAbsent(
                            watcher.key, key -> new UpstreamWatch(key, watcher.nextRevision));
            watch.nextRevision = Math.min(watch.nextRevision, watcher.nextRevision);
            watch.add(watcher);
        }
        call.laggingWatchers.clear();
        upstreamWatches.values().forEach(stream::open);
    }

    synchronized void close(ClientWatchStream call) {
        clientStreams.remove(call);
        call.watchers.values().forEach(this::detach);
        call.watchers.clear();
        if (call.pendingCreate != null) {
            detach(call.pendingCreate);
        }
        UpstreamWatchStream catchUpStream = catchUpStreams.remove(call);
        if (catchUpStream != null) {
            catchUpStream.close();
        }
    }

    private void detach(ClientWatch watcher) {
        UpstreamWatch watch = watcher.upstream;
        if (watch == null) {
            watcher.stream.laggingWatchers.remove(watcher);
        } else {
            watch.remove(watcher);
            closeIfUnused(watch);
        }
    }

    private void closeIfUnused(UpstreamWatch watch) {
        if (watch.watchers.isEmpty()) {
            sharedWatches.remove(watch.range, watch);
            watch.stream.close(watch);
        }
    }

    // ---- members

    /** A member's answer, with the keys as clients see them. */
    byte[] translate(byte[] response) {
        return namespace.watchResponse(response);
    }

    private UpstreamWatchStream stream(CallerMetadata caller) {
        return streams.computeIfAbsent(
                caller, key -> new UpstreamWatchStream(this, upstream, key, Optional.empty()));
    }

    private List<UpstreamWatchStream> allStreams() {
        List<UpstreamWatchStream> all = new ArrayList<>(streams.values());
        all.addAll(catchUpStreams.values());
        return all;
    }

    /** The member has created the feed, for the first time or once more. */
    void onCreated(UpstreamWatch watch, ResponseHeader header) {
        long nextRevision = header.getRevision() + 1;
        long start = watch.nextRevision == 0 ? nextRevision : watch.nextRevision;
        watch.nextRevision = start;
        watch.established = true;
        ClientWatch firstWatcher = watch.watchers.iterator().next();
        boolean startsInFuture =
                firstWatcher == firstWatcher.stream.pendingCreate && start > nextRevision;
        if (firstWatcher == firstWatcher.stream.pendingCreate) {
            firstWatcher.nextRevision = start;
            firstWatcher.stream.onCreated(header);
        }
        if (startsInFuture) {
            // A member tells nothing of progress on a stream with a watch that has yet to begin.
            watch.nextRevision = nextRevision;
        }
        tryCoalesce(watch);
        if (startsInFuture && watch.established) {
            watch.stream.reopen(watch);
        }
    }

    /** The member did not create the feed. */
    void onCreateRejected(UpstreamWatch watch, WatchResponse response) {
        sharedWatches.remove(watch.range, watch);
        for (ClientWatch watcher : List.copyOf(watch.watchers)) {
            watch.remove(watcher);
            if (watcher == watcher.stream.pendingCreate) {
                watcher.stream.onCreateRejected(response);
            } else if (isInvalidToken(response.getCancelReason())) {
                // As if the connection to the member had ended, so that the client logs in again.
                watcher.stream.close(
                        Status.UNAVAILABLE.withDescription(response.getCancelReason()));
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

    private static void cancelWatcher(ClientWatch watcher, WatchResponse.Builder response) {
        watcher.stream.watchers.remove(watcher.id);
        watcher.stream.send(response.setWatchId(watcher.id).build());
    }

    /** Gives an answer with events to the watches of the feed that have not seen them. */
    void onEvents(UpstreamWatch watch, UpstreamWatchResponse response) {
        watch.fragments.add(response);
        if (response.envelope().getFragment()) {
            return;
        }
        List<Fragment> fragments = watch.fragments.stream().map(Fragment::of).toList();
        watch.fragments.clear();
        long lastRevision = response.events().lastRevision();
        for (Iterator<ClientWatch> iterator = watch.watchers.iterator(); iterator.hasNext(); ) {
            ClientWatch watcher = iterator.next();
            if (watcher.nextRevision > lastRevision) {
                continue;
            }
            if (watch.stream.isPaced() || watcher.stream.hasCapacity()) {
                fragments.forEach(fragment -> fragment.sendTo(watcher));
            } else {
                watcher.nextRevision = watcher.resumeRevision();
                watcher.upstream = null;
                iterator.remove();
                watcher.stream.markLagging(watcher);
            }
        }
        coalescedEvents.add(Math.max(0, watch.watchers.size() - 1));
        watch.nextRevision = lastRevision + 1;
        closeIfUnused(watch);
        tryCoalesce(watch);
    }

    /** An answer, or a part of one, as all watches get it. */
    private record Fragment(byte[] header, boolean hasMore, EncodedEvents onEvents) {
        static Fragment of(UpstreamWatchResponse response) {
            byte[] header =
                    WatchResponse.newBuilder().setHeader(response.header()).build().toByteArray();
            return new Fragment(header, response.envelope().getFragment(), response.events());
        }

        void sendTo(ClientWatch watcher) {
            EncodedEvents unseen = onEvents.startingAt(watcher.nextRevision);
            if (!unseen.isEmpty()) {
                watcher.stream.send(
                        SerializedWatchResponse.of(header, watcher.id, hasMore, unseen));
            }
        }
    }

    /** All events of the feed up to the header's revision have come (WA-24). */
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
        advance(watch, header.getRevision());
    }

    /** Nothing up to this revision is still to come. */
    void advance(UpstreamWatch watch, long revision) {
        watch.nextRevision = Math.max(watch.nextRevision, revision + 1);
        tryCoalesce(watch);
        if (watch.established && watch.stream.isPaced() && !hasSharedWatch(watch)) {
            // Its client has caught up, and there is nobody to join: others may join it.
            UpstreamWatch sharedWatch = new UpstreamWatch(watch.range, watch.nextRevision);
            move(watch, sharedWatch);
            stream(watch.stream.caller).open(sharedWatch);
        }
    }

    private boolean hasSharedWatch(UpstreamWatch watch) {
        UpstreamWatch sharedWatch = sharedWatches.get(watch.range);
        return sharedWatch != null && sharedWatch.established;
    }

    /** A stream has answered: the last one to do so answers the client. */
    void onProgressResponse(
            ProgressRequest request, UpstreamWatchStream stream, ResponseHeader header) {
        ClientWatchStream call = request.call();
        request.pendingStreams().remove(stream);
        if (!request.pendingStreams().isEmpty() || call.watchers.isEmpty()) {
            return;
        }
        long revision = header.getRevision();
        for (ClientWatch watcher : call.watchers.values()) {
            if (watcher.upstream == null) {
                return;
            }
            revision = Math.min(revision, watcher.resumeRevision() - 1);
        }
        call.sendProgress(header.toBuilder().setRevision(revision).build());
    }

    /**
     * The watches of a feed join the shared one of their range, if they have seen all that it has
     * brought; or it becomes the shared one, if there is none.
     */
    private void tryCoalesce(UpstreamWatch watch) {
        UpstreamWatch sharedWatch = sharedWatches.get(watch.range);
        if (sharedWatch == watch || !watch.established) {
            return;
        }
        if (!hasSharedWatch(watch)) {
            if (!watch.stream.isPaced()) {
                sharedWatches.put(watch.range, watch);
            }
        } else if (watch.nextRevision < sharedWatch.nextRevision) {
            watch.stream.requestProgress();
        } else {
            move(watch, sharedWatch);
        }
    }

    private static void move(UpstreamWatch from, UpstreamWatch to) {
        for (ClientWatch watcher : List.copyOf(from.watchers)) {
            from.remove(watcher);
            to.add(watcher);
        }
        from.stream.close(from);
    }

    /**
     * The member has ended the feed, mostly because events that it had not brought yet were
     * compacted. Watchers that need none of these go on.
     */
    void onCanceled(UpstreamWatch watch, WatchResponse response) {
        sharedWatches.remove(watch.range, watch);
        long compactRevision = response.getCompactRevision();
        UpstreamWatch survivors = new UpstreamWatch(watch.range, Long.MAX_VALUE);
        for (ClientWatch watcher : List.copyOf(watch.watchers)) {
            watch.remove(watcher);
            if (compactRevision != 0 && watcher.nextRevision >= compactRevision) {
                survivors.nextRevision = Math.min(survivors.nextRevision, watcher.nextRevision);
                survivors.add(watcher);
            } else {
                cancelWatcher(watcher, response.toBuilder());
            }
        }
        if (!survivors.watchers.isEmpty()) {
            watch.stream.open(survivors);
        }
    }

    /**
     * The connection of a stream is lost. Its feeds are made again on the next one, each with the
     * watches of that stream's own caller: those of others are made with their own rights.
     */
    void onDisconnected(UpstreamWatchStream stream) {
        for (UpstreamWatch watch : List.copyOf(stream.upstreamWatches)) {
            watch.established = false;
            watch.fragments.clear();
            Map<CallerMetadata, UpstreamWatch> byCaller = new HashMap<>();
            for (ClientWatch watcher : List.copyOf(watch.watchers)) {
                CallerMetadata caller = watcher.stream.caller;
                if (!caller.equals(stream.caller)) {
                    long next = watch.nextRevision;
                    watch.remove(watcher);
                    byCaller.computeIfAbsent(caller, key -> new UpstreamWatch(watch.range, next))
                            .add(watcher);
                }
            }
            closeIfUnused(watch);
            byCaller.forEach((caller, other) -> stream(caller).open(other));
        }
    }

    /** No member serves this caller's watches: its clients are told why. */
    void onRejected(UpstreamWatchStream stream, Status status) {
        Set<ClientWatchStream> affected = new HashSet<>();
        for (UpstreamWatch watch : stream.upstreamWatches) {
            watch.watchers.forEach(watcher -> affected.add(watcher.stream));
        }
        affected.forEach(call -> call.close(status));
    }

    void observe(ResponseHeader header) {
        if (header.getRevision() >= latestHeader.getRevision()) {
            latestHeader = header;
        }
    }

    // ---- time

    private synchronized void tick() {
        for (UpstreamWatchStream stream : allStreams()) {
            if (stream.upstreamWatches.isEmpty() && stream.markIdle()) {
                streams.remove(stream.caller, stream);
                catchUpStreams.values().remove(stream);
                stream.close();
            } else {
                stream.tick();
            }
        }
    }

    private static Status stoppingStatus() {
        return Status.UNAVAILABLE.withDescription("the proxy is stopping");
    }

    /** Ends all watch calls; clients go elsewhere. */
    @Override
    public synchronized void close() {
        closed = true;
        timer.shutdownNow();
        List.copyOf(clientStreams).forEach(call -> call.close(stoppingStatus()));
        allStreams().forEach(UpstreamWatchStream::close);
        streams.clear();
        catchUpStreams.clear();
    }
}
