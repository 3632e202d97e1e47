package io.quorate.engine.simulator.cluster;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.node.codec.RaftMessageCodec;
import io.quorate.engine.node.peer.PeerHandler;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.simulator.trace.MessageFormatter;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportException;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** A network that loses, delays, reorders and duplicates messages, and can be partitioned. */
final class SimulatedNetwork {
    private static final long MILLI = 1_000_000;

    private final SimulatedCluster cluster;
    private final Map<Long, Endpoint> endpoints = new HashMap<>();
    private final Map<Long, Endpoint> copies = new HashMap<>();
    private final Map<Long, Long> hostByMemberId = new HashMap<>();
    private final Map<Long, Long> clusterIdByMemberId = new HashMap<>();
    private final Set<Link> cutLinks = new HashSet<>();
    private final Set<Link> rejectingLinks = new HashSet<>();
    private long lastPartitionChangeTime;
    private boolean faultsStopped;
    private boolean sendsHandshakes;
    private boolean copiesIsolated;
    private boolean copyHasDialed;
    private Predicate<Message> dropFilter = message -> false;

    SimulatedNetwork(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    /** A directed link between two members, or between their hosts if they have any. */
    private record Link(long from, long to) {}

    Transport open(long clusterId, Peer self, PeerHandler handler, boolean isCopy) {
        Endpoint endpoint = new Endpoint(self, handler, isCopy);
        endpoints(isCopy).put(self.memberId(), endpoint);
        clusterIdByMemberId.put(self.memberId(), clusterId);
        return endpoint;
    }

    private Map<Long, Endpoint> endpoints(boolean ofCopies) {
        return ofCopies ? copies : endpoints;
    }

    /**
     * Makes members dial their peers even if they have no message to send, as real transports do.
     */
    void startHandshakes() {
        sendsHandshakes = true;
    }

    /** Puts the {@linkplain CopyMachine copies} on a network of their own. */
    void isolateCopies() {
        copiesIsolated = true;
    }

    boolean hasCopyDialed() {
        return copyHasDialed;
    }

    /** Makes a member use the links of a host, on which other members may have run before. */
    void place(long memberId, long host) {
        hostByMemberId.put(memberId, host);
    }

    /** Cuts the link in one direction. */
    void cut(long from, long to) {
        cutLinks.add(new Link(from, to));
        lastPartitionChangeTime = cluster.scheduler().now();
    }

    /**
     * Cuts the link in one direction like a firewall that resets and refuses connections. Once both
     * directions do so, each member gets a peer-down report for the other.
     */
    void reject(long from, long to) {
        cut(from, to);
        if (rejectingLinks.add(new Link(from, to)) && rejectingLinks.contains(new Link(to, from))) {
            reportDown(from, to);
            reportDown(to, from);
        }
    }

    /** Tells all other members, each after its own delay, that a member is down. */
    void reportDown(long memberId) {
        for (Machine machine : cluster.machines()) {
            if (machine.id() != memberId) reportDown(machine.id(), memberId);
        }
    }

    /** Tells one member that another is down, whether or not that is true. */
    void reportDown(long observerId, long memberId) {
        Endpoint observer = endpoints.get(observerId);
        if (observer != null) {
            // The closed connection, the connection attempt and its refusal each take one trip.
            long delayNanos = randomLatency() + randomLatency() + randomLatency();
            cluster.scheduler()
                    .schedule(delayNanos, observer.incarnation(), new PeerDown(observer, memberId));
        }
    }

    /** Drops the matching messages from now on, while their links appear connected. */
    void setDropFilter(Predicate<Message> filter) {
        dropFilter = filter;
    }

    void heal() {
        cutLinks.clear();
        rejectingLinks.clear();
        lastPartitionChangeTime = cluster.scheduler().now();
    }

    /** Heals all partitions. From now on every message arrives once, with low latency. */
    void stopFaults() {
        heal();
        faultsStopped = true;
    }

    /**
     * Attaches an incarnation to its endpoint, which the node opened while it was being
     * constructed.
     */
    void onStart(NodeIncarnation incarnation) {
        requireNonNull(
                                endpoints(incarnation.machine() instanceof CopyMachine)
                                        .get(incarnation.machine().id()))
                        .incarnation =
                incarnation;
    }

    void onCrash(NodeIncarnation incarnation) {
        Endpoint endpoint =
                endpoints(incarnation.machine() instanceof CopyMachine)
                        .remove(incarnation.machine().id());
        if (endpoint != null) {
            for (SnapshotTransfer transfer : List.copyOf(endpoint.incomingTransfers)) {
                transfer.fail("the receiver crashed");
            }
        }
    }

    /**
     * Sends a request other than a Raft message. If the receiver is down or cut off when it
     * arrives, the sender learns of that or waits for its timeout.
     */
    void sendRequest(
            long from,
            long to,
            String name,
            Runnable onRefused,
            Consumer<NodeIncarnation> onArrival) {
        if (shouldInjectFault(cluster.settings().lossPercent())) return;
        cluster.scheduler()
                .schedule(
                        randomLatency(),
                        name + " request in flight",
                        () -> {
                            if (isReachable(from, to)) {
                                NodeIncarnation receiver =
                                        requireNonNull(endpoints.get(to)).incarnation();
                                var arrival =
                                        new PeerEvent(
                                                from,
                                                receiver,
                                                name + " request",
                                                () -> onArrival.accept(receiver));
                                cluster.scheduler().schedule(0, receiver, arrival);
                            } else if (cluster.random().nextBoolean()) {
                                onRefused.run();
                            }
                        });
    }

    /** Sends the response to a request, unless it is lost or the link is cut meanwhile. */
    void sendResponse(long from, NodeIncarnation receiver, String name, Runnable onArrival) {
        if (shouldInjectFault(cluster.settings().lossPercent())) return;
        var arrival = new PeerEvent(from, receiver, name + " response", onArrival);
        cluster.scheduler()
                .schedule(
                        randomLatency(),
                        name + " response in flight",
                        () -> {
                            if (isReachable(from, receiver.machine().id())) {
                                cluster.scheduler().schedule(0, receiver, arrival);
                            }
                        });
    }

    private record PeerEvent(long sourceId, NodeIncarnation receiver, String name, Runnable task)
            implements EventScheduler.Action {
        @Override
        public void run() {
            task.run();
        }

        @Override
        public String toString() {
            return "%x -> %s: %s".formatted(sourceId, receiver, name);
        }
    }

    /** Like a real transport, rejects another cluster, which can list the same member ID. */
    private boolean isReachable(long from, long to) {
        return endpoints.containsKey(to)
                && Objects.equals(clusterIdByMemberId.get(from), clusterIdByMemberId.get(to))
                && !isCut(hostOf(from), hostOf(to));
    }

    private long hostOf(long memberId) {
        return hostByMemberId.getOrDefault(memberId, memberId);
    }

    boolean isCut(long from, long to) {
        return cutLinks.contains(new Link(from, to));
    }

    private boolean shouldInjectFault(int percent) {
        return !faultsStopped && cluster.random().nextInt(100) < percent;
    }

    private long randomLatency() {
        SimulationSettings settings = cluster.settings();
        boolean straggler = shouldInjectFault(settings.stragglerPercent());
        long limit = straggler ? 2000 * MILLI : faultsStopped ? MILLI : settings.latencyNanos();
        return limit / 8 + cluster.random().nextLong(limit);
    }

    private final class Endpoint implements Transport {
        private final Peer self;
        private final PeerHandler handler;
        private final boolean isCopy;
        private final Map<Long, Peer> peers = new HashMap<>();
        private final Map<Long, Long> peerAddedTimes = new HashMap<>();
        private final Map<Long, Long> lastArrivalTimes = new HashMap<>();
        private final List<SnapshotTransfer> incomingTransfers = new ArrayList<>();

        @SuppressWarnings("NullAway.Init") // Set by onStart.
        private NodeIncarnation incarnation;

        private Endpoint(Peer self, PeerHandler handler, boolean isCopy) {
            this.isCopy = isCopy;
            this.self = self;
            this.handler = handler;
        }

        private NodeIncarnation incarnation() {
            return incarnation;
        }

        @Override
        public void putPeer(Peer peer) {
            // A member that replays the log meets its predecessors on the same host.
            if (peer.urls().equals(self.urls()) && !hostByMemberId.containsKey(self.memberId())) {
                throw cluster.recordViolation(
                        new InvariantViolationError(
                                "phantom peer: " + this + " dials its own URL"));
            }
            peerAddedTimes.put(peer.memberId(), cluster.scheduler().now());
            peers.put(peer.memberId(), peer);
            copyHasDialed |= isCopy;
            if (sendsHandshakes) dialAfter(randomLatency(), peer);
        }

        private void dialAfter(long nanos, Peer peer) {
            cluster.scheduler()
                    .schedule(
                            nanos,
                            this + ": dials " + peer.urls(),
                            () -> {
                                if (!isOpen()) return;
                                Endpoint target = route(peer);
                                if (target != null) {
                                    var _ = isAdmittedBy(target);
                                }
                                if (peer.equals(peers.get(peer.memberId()))) {
                                    dialAfter(500 * MILLI, peer);
                                }
                            });
        }

        private boolean isOpen() {
            return endpoints(isCopy).get(self.memberId()) == this;
        }

        private @Nullable Endpoint route(long to) {
            return route(peers.getOrDefault(to, new Peer(to, List.of())));
        }

        /**
         * Returns who responds to a dial. URLs matter only for telling a copy from its original.
         */
        private @Nullable Endpoint route(Peer peer) {
            long to = peer.memberId();
            Endpoint original =
                    isReachable(self.memberId(), to) && !(isCopy && copiesIsolated)
                            ? endpoints.get(to)
                            : null;
            Endpoint copy = isCopy || !copiesIsolated ? copies.get(to) : null;
            if (copy == null || !copy.listensAt(peer)) return original;
            return original != null && original.listensAt(peer) ? original : copy;
        }

        private boolean listensAt(Peer peer) {
            return !Collections.disjoint(self.urls(), peer.urls());
        }

        @Override
        public void removePeer(long memberId) {
            peerAddedTimes.remove(memberId);
            peers.remove(memberId);
        }

        @Override
        public void send(long to, byte[] message) {
            if (!peerAddedTimes.containsKey(to)) {
                return;
            }
            Message decodedMessage = RaftMessageCodec.decode(message);
            try {
                incarnation.machine().checker().onSend(incarnation, decodedMessage);
            } catch (InvariantViolationError violation) {
                throw cluster.recordViolation(violation);
            }
            if (decodedMessage.type() == MessageType.HEARTBEAT
                    && decodedMessage.context().length > 0) {
                incarnation.onReadHeartbeat();
            }
            if (dropFilter.test(decodedMessage)
                    || shouldInjectFault(cluster.settings().lossPercent())) {
                return;
            }
            deliverLater(to, message);
            // A real transport delivers at most once. Raft tolerates duplicates, except of
            // forwarded proposals, which would be appended twice.
            boolean isProposal = decodedMessage.type() == MessageType.PROP;
            if (!isProposal && shouldInjectFault(cluster.settings().duplicatePercent())) {
                deliverLater(to, message);
            }
        }

        private void deliverLater(long to, byte[] message) {
            long now = cluster.scheduler().now();
            long arrival = now + randomLatency();
            // Deliver in order when log reads are limited: they fill the in-flight window with
            // hundreds of small appends, which would be rejected and resent endlessly if reordered.
            // A TCP transport never reorders them.
            if (cluster.settings().maxReadEntries() > 0) {
                arrival = lastArrivalTimes.merge(to, arrival, Math::max);
            }
            cluster.scheduler().schedule(arrival - now, new Delivery(this, to, message));
        }

        private void deliver(long to, byte[] message) {
            Endpoint target = route(to);
            if (target != null) {
                cluster.scheduler()
                        .schedule(0, target.incarnation(), new Arrival(this, target, message));
            } else if (cluster.random().nextBoolean()) {
                cluster.scheduler().schedule(0, incarnation(), new Unreachable(this, to));
            }
        }

        private void arrive(Endpoint target, byte[] message) {
            if (isAdmittedBy(target)) {
                SimulatedPeerClient client = target.incarnation().machine().peerClient();
                target.handler.onMessage(self.memberId(), client.asSentByLeaderBuild(message));
            }
        }

        private boolean isAdmittedBy(Endpoint target) {
            var rejection = target.handler.admit(self);
            if (rejection.isPresent()) {
                cluster.scheduler()
                        .schedule(
                                randomLatency(),
                                incarnation(),
                                new Rejected(this, target.self.memberId(), rejection.get()));
            }
            return rejection.isEmpty();
        }

        @Override
        public CompletableFuture<Void> sendSnapshot(long to, byte[] header, SnapshotBody body) {
            SnapshotTransfer transfer = new SnapshotTransfer(this, to, header, body);
            cluster.crashInjector().onSnapshotSend(incarnation);
            cluster.scheduler().schedule(randomLatency(), transfer);
            return transfer.completion;
        }

        @Override
        public OptionalLong connectedSince(long memberId) {
            Long addedAt = peerAddedTimes.get(memberId);
            if (addedAt == null
                    || route(memberId) == null
                    || !(isCopy || isReachable(memberId, self.memberId()))) {
                return OptionalLong.empty();
            }
            long since = Math.max(addedAt, lastPartitionChangeTime);
            return OptionalLong.of(incarnation().nanoTime() - (cluster.scheduler().now() - since));
        }

        @Override
        public List<InetSocketAddress> addresses() {
            return List.of();
        }

        @Override
        public void close() {
            endpoints(isCopy).remove(self.memberId(), this);
        }

        @Override
        public String toString() {
            // Derive the name from the URL, because the endpoint's machine may have been removed.
            return self.urls().getFirst().replaceAll("^http://|:\\d+$", "");
        }
    }

    private record Delivery(Endpoint from, long to, byte[] message)
            implements EventScheduler.Action {
        @Override
        public void run() {
            from.deliver(to, message);
        }

        @Override
        public String toString() {
            return "%s: sent to %x".formatted(from, to);
        }
    }

    private record Arrival(Endpoint from, Endpoint to, byte[] message)
            implements EventScheduler.Action {
        @Override
        public void run() {
            from.arrive(to, message);
        }

        @Override
        public long sourceId() {
            return from.self.memberId();
        }

        @Override
        public String toString() {
            return "%s -> %s: %s".formatted(from, to, MessageFormatter.format(message));
        }
    }

    private record Unreachable(Endpoint from, long to) implements EventScheduler.Action {
        @Override
        public void run() {
            from.handler.onUnreachable(to);
        }

        @Override
        public String toString() {
            return "%s: %x is unreachable".formatted(from, to);
        }
    }

    private record PeerDown(Endpoint observer, long memberId) implements EventScheduler.Action {
        @Override
        public void run() {
            observer.handler.onPeerDown(memberId);
        }

        @Override
        public String toString() {
            return "%s: %x appears to be down".formatted(observer, memberId);
        }
    }

    private record Rejected(Endpoint endpoint, long rejectingMemberId, RejectionReason rejection)
            implements EventScheduler.Action {
        @Override
        public void run() {
            endpoint.handler.onRejected(
                    rejectingMemberId, rejection, "rejected by " + rejectingMemberId);
        }

        @Override
        public String toString() {
            return "%s: rejected by %x: %s".formatted(endpoint, rejectingMemberId, rejection);
        }
    }

    /**
     * A snapshot transfer in three steps: it is serialized, it arrives, and the sender is notified.
     */
    private final class SnapshotTransfer implements EventScheduler.Action {
        private final Endpoint from;
        private final long to;
        private final byte[] header;
        private final SnapshotBody body;
        private final CompletableFuture<Void> completion = new CompletableFuture<>();
        private byte @Nullable [] bytes;
        private boolean finished;

        private SnapshotTransfer(Endpoint from, long to, byte[] header, SnapshotBody body) {
            this.from = from;
            this.to = to;
            this.header = header;
            this.body = body;
        }

        @Override
        public void run() {
            if (finished) {
                return;
            }
            Endpoint target = from.route(to);
            if (target == null || !from.isOpen()) {
                fail("partitioned");
            } else if (bytes == null) {
                bytes = serializeBody();
                cluster.scheduler().schedule(4 * randomLatency(), this);
            } else {
                target.incomingTransfers.add(this);
                cluster.scheduler()
                        .schedule(0, target.incarnation(), new SnapshotArrival(this, target));
            }
        }

        private byte[] serializeBody() {
            try (body) {
                ByteArrayOutputStream out = new ByteArrayOutputStream();
                body.writeTo(out);
                return out.toByteArray();
            } catch (IOException e) {
                throw new InvariantViolationError("a snapshot could not be written", e);
            }
        }

        private void arrive(Endpoint target) {
            long index = RaftMessageCodec.decode(header).requireSnapshot().index();
            cluster.crashInjector()
                    .onSnapshotReceive(from.incarnation(), target.incarnation(), index);
            target.incarnation().activeSnapshotInstalls++;
            try {
                target.handler
                        .receiveSnapshot(
                                from.self.memberId(),
                                header,
                                new ByteArrayInputStream(requireNonNull(bytes)))
                        .whenComplete((result, thrown) -> {
                            target.incarnation().activeSnapshotInstalls--;
                            target.incomingTransfers.remove(this);
                            if (thrown == null) {
                                finish(null);
                            } else {
                                fail(String.valueOf(thrown.getMessage()));
                            }
                        });
            } catch (IOException e) {
                target.incarnation().activeSnapshotInstalls--;
                target.incomingTransfers.remove(this);
                fail(String.valueOf(e.getMessage()));
            }
        }

        private void fail(String reason) {
            finish(new TransportException(reason, null));
        }

        private void finish(@Nullable TransportException thrown) {
            if (!finished) {
                finished = true;
                body.close();
                cluster.scheduler()
                        .schedule(
                                randomLatency(),
                                from.incarnation(),
                                new SnapshotTransferFinished(this, thrown));
            }
        }

        @Override
        public String toString() {
            return "%s: snapshot in flight to %x".formatted(from, to);
        }
    }

    private record SnapshotArrival(SnapshotTransfer transfer, Endpoint target)
            implements EventScheduler.Action {
        @Override
        public void run() {
            transfer.arrive(target);
        }

        @Override
        public String toString() {
            return transfer.from
                    + " -> "
                    + target
                    + ": snapshot of "
                    + requireNonNull(transfer.bytes).length;
        }
    }

    private record SnapshotTransferFinished(
            SnapshotTransfer transfer, @Nullable TransportException thrown)
            implements EventScheduler.Action {
        @Override
        public void run() {
            if (thrown == null) {
                transfer.completion.complete(null);
            } else {
                transfer.completion.completeExceptionally(thrown);
            }
        }

        @Override
        public String toString() {
            return transfer.from
                    + ": snapshot "
                    + (thrown == null ? "accepted" : "failed, " + thrown.getMessage());
        }
    }
}
