package io.quorate.engine.node;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.text.LogFields;
import io.quorate.api.text.MemberUrl;
import io.quorate.engine.raft.Entry;
import io.quorate.engine.raft.Message;
import io.quorate.engine.raft.MessageType;
import io.quorate.engine.raft.PeerMessages;
import io.quorate.engine.raft.Snapshot;
import io.quorate.engine.state.Member;
import io.quorate.engine.state.StateMachine;
import io.quorate.spi.storage.Applied;
import io.quorate.spi.storage.Identity;
import io.quorate.spi.storage.Install;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Refusal;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The other members: their addresses, by the state's membership, and the messages to and from them.
 *
 * <p>A member that nobody here has heard of yet is answered nevertheless, at the URLs that it
 * names: it may have been added by entries that have not come here, and this member may need it to
 * get them. Members that were removed are told so and get nothing else.
 */
final class Peers implements PeerSender, AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    /** Ids in {@link #logged}. Whatever reaches the peer port can name any number of them. */
    private static final int LOGGED_MAX = 256;

    /** Ticks between two checks for peers whose recorded URLs may be stale. */
    private static final int STALE_URL_TICKS = 20;

    private final Identity identity;
    private final StateMachine state;
    private final Consumer<Event> raft;
    private final Runnable removed;
    private final DiskSpace disk;
    private final SnapshotMetrics metrics;
    private final LongSupplier nanoTime;
    private final AppendStatistics appends;
    private final SnapshotFormat format;
    private final Transport transport;

    // Raft thread only: what waits for the flush, by member.
    private final Map<Long, List<byte[]>> unsent = new LinkedHashMap<>();

    // Guarded by this: the peers that the transport has.
    private final Map<Long, Peer> known = new HashMap<>();
    // Guarded by this: the members as last recorded, and as they described themselves when dialing.
    private final Map<Long, Peer> recorded = new HashMap<>();
    private final Map<Long, Peer> announced = new HashMap<>();
    private int ticks;
    private final Semaphore receiving = new Semaphore(1);
    // What was logged of a peer last, so that a refusal at each attempt is one line.
    private final Map<Long, String> logged = new ConcurrentHashMap<>();

    /**
     * @param peerUrls of this member
     * @param raft takes messages
     * @param removed called when a peer says that this member was removed; may be called repeatedly
     */
    Peers(
            Identity identity,
            List<String> peerUrls,
            StateMachine state,
            Consumer<Event> raft,
            Runnable removed,
            DiskSpace disk,
            SnapshotMetrics metrics,
            LongSupplier nanoTime,
            Network network) {
        this.identity = identity;
        this.state = state;
        this.raft = raft;
        this.removed = removed;
        this.disk = disk;
        this.format = network.snapshotFormat();
        this.metrics = metrics;
        this.nanoTime = nanoTime;
        this.appends = new AppendStatistics(nanoTime);
        // Others may call as soon as it is open; threads that need the transport for them wait
        // until then.
        synchronized (this) {
            this.transport =
                    network.open(
                            identity.clusterId(),
                            new Peer(identity.memberId(), peerUrls),
                            new Incoming());
        }
    }

    /** Makes these, but for this member itself, the peers; others are let go. */
    synchronized void keep(List<Member> members) {
        Map<Long, Peer> wanted = new HashMap<>();
        for (Member member : members) {
            if (member.peerUrls().stream().allMatch(url -> MemberUrl.tryParse(url).isEmpty())) {
                // Its last address, or the one that it connects from, stays in use. Otherwise a
                // running voter would be cut off, and the repair might find no quorum.
                once(
                        member.id(),
                        "member has no valid peer URL; correct it with \"etcdctl member update\""
                                + " or remove it with \"etcdctl member remove\"");
            } else if (member.id() != identity.memberId()) {
                wanted.put(member.id(), new Peer(member.id(), member.peerUrls()));
            }
        }
        recorded.clear();
        recorded.putAll(wanted);
        // A stranger that wrote to this member stays until it is known to be removed.
        known.forEach((id, peer) -> {
            if (!state.isRemovedMember(id)) {
                wanted.putIfAbsent(id, peer);
            }
        });
        known.keySet().stream().filter(id -> !wanted.containsKey(id)).toList().forEach(this::drop);
        wanted.values().forEach(this::put);
    }

    /**
     * Adds the URLs that a disconnected peer has announced to those that are dialed.
     *
     * <p>The state lags behind the cluster after a restart or during a join, so it may record a URL
     * that the peer has since left. This member could then never respond to that peer, and never
     * receive the entry that updates the URL.
     */
    synchronized void tick() {
        if (++ticks % STALE_URL_TICKS != 0) return;
        announced.forEach((id, peer) -> {
            if (isConnected(id) || known.get(id).urls().containsAll(peer.urls())) return;
            var urls = new LinkedHashSet<>(recorded.getOrDefault(id, peer).urls());
            urls.addAll(peer.urls());
            put(new Peer(id, List.copyOf(urls)));
        });
    }

    private synchronized void put(Peer peer) {
        Peer old = known.get(peer.memberId());
        if (peer.equals(old)) {
            return;
        }
        transport.put(peer);
        known.put(peer.memberId(), peer);
        LOG.log(
                INFO,
                old == null ? "added remote peer" : "updated remote peer",
                LogFields.of(
                        "local-member-id",
                        hex(identity.memberId()),
                        "remote-peer-id",
                        hex(peer.memberId()),
                        "remote-peer-urls",
                        peer.urls()));
    }

    private void drop(long id) {
        known.remove(id);
        announced.remove(id);
        transport.remove(id);
        LOG.log(
                INFO,
                "removed remote peer",
                LogFields.of(
                        "local-member-id",
                        hex(identity.memberId()),
                        "removed-remote-peer-id",
                        hex(id)));
    }

    @Override
    public void send(Message message) {
        byte[] bytes = MessageCodec.encode(message);
        appends.sent(message, bytes.length);
        unsent.computeIfAbsent(message.to(), to -> new ArrayList<>()).add(bytes);
    }

    @Override
    public void flush() {
        unsent.forEach(transport::sendAll);
        unsent.clear();
    }

    @Override
    public void sendSnapshot(Message message, ReadView view) {
        long to = message.to();
        LOG.log(INFO, "sending database snapshot", about(to, message.snapshot()));
        SnapshotMetrics.Transfer transfer = metrics.sending(to);
        long start = nanoTime.getAsLong();
        transport
                .sendSnapshot(to, MessageCodec.encode(message), new Body(view, format))
                .whenComplete((done, thrown) -> {
                    transfer.end(thrown == null, nanoTime.getAsLong() - start);
                    if (thrown == null) {
                        LOG.log(INFO, "sent database snapshot", about(to, message.snapshot()));
                    } else {
                        var fields = about(to, message.snapshot());
                        fields.put("error", String.valueOf(thrown.getMessage()));
                        LOG.log(WARNING, "failed to send database snapshot", fields);
                    }
                    raft.accept(new Event.SnapshotSent(to, thrown == null));
                });
    }

    private Map<String, Object> about(long peer, Snapshot snapshot) {
        return LogFields.of(
                "local-member-id",
                hex(identity.memberId()),
                "remote-peer-id",
                hex(peer),
                "snapshot-index",
                snapshot.index());
    }

    /** The rows of a view, on their way. */
    private record Body(ReadView view, SnapshotFormat format) implements SnapshotBody {
        @Override
        public void writeTo(OutputStream out) throws IOException {
            format.write(view, out);
        }

        @Override
        public void close() {
            view.close();
        }
    }

    /** {@link System#nanoTime} since when a peer is connected; empty when it is not. */
    OptionalLong connectedSince(long id) {
        return transport.connectedSince(id);
    }

    @Override
    public boolean isConnected(long memberId) {
        return connectedSince(memberId).isPresent();
    }

    AppendStatistics appends() {
        return appends;
    }

    /** How many others messages get through to. */
    synchronized int active() {
        return (int) known.keySet().stream().filter(id -> connectedSince(id).isPresent()).count();
    }

    @Override
    public void close() {
        transport.close();
    }

    private void once(long peer, String text) {
        once(peer, text, "");
    }

    private void once(long peer, String text, String error) {
        if (logged.size() > LOGGED_MAX) logged.clear();
        if (text.equals(logged.put(peer, text))) {
            return;
        }
        var fields =
                LogFields.of(
                        "local-member-id", hex(identity.memberId()), "remote-peer-id", hex(peer));
        if (!error.isEmpty()) {
            fields.put("error", error);
        }
        LOG.log(WARNING, text, fields);
    }

    private static String hex(long id) {
        return Long.toHexString(id);
    }

    /** What the transport tells. */
    private final class Incoming implements PeerHandler {
        @Override
        public Optional<Refusal> admit(Peer from) {
            if (state.isRemovedMember(from.memberId())) {
                return Optional.of(Refusal.REMOVED);
            }
            synchronized (Peers.this) {
                if (!known.containsKey(from.memberId())) {
                    put(from);
                }
                announced.put(from.memberId(), from);
            }
            return Optional.empty();
        }

        @Override
        public void received(long from, byte[] bytes) {
            receivedAll(from, List.of(bytes));
        }

        @Override
        public void receivedAll(long from, List<byte[]> encoded) {
            List<Message> messages = new ArrayList<>(encoded.size());
            for (byte[] bytes : encoded) decode(from, bytes, messages);
            if (!messages.isEmpty()) raft.accept(new Event.Step(messages));
        }

        private void decode(long from, byte[] bytes, List<Message> target) {
            try {
                Message message = MessageCodec.decode(bytes);
                PeerMessages.validate(message, false);
                if (message.to() == identity.memberId()) {
                    appends.received(message, bytes.length);
                    if (message.type() == MessageType.PROP) addValid(from, message, target);
                    else target.add(message);
                }
            } catch (IllegalArgumentException e) {
                once(from, "dropped an invalid or unknown Raft message: " + e.getMessage());
            }
        }

        /** Drops the invalid entries of a forwarded proposal; their clients time out. */
        private void addValid(long from, Message proposal, List<Message> target) {
            List<Entry> valid = new ArrayList<>(proposal.entries().size());
            for (Entry entry : proposal.entries()) {
                Optional<String> rejection = ProposalValidator.rejection(entry, state);
                if (rejection.isEmpty()) valid.add(entry);
                else once(from, "dropped an invalid forwarded proposal", rejection.get());
            }
            if (!valid.isEmpty()) target.add(proposal.withEntries(valid));
        }

        @Override
        public void snapshot(long from, byte[] header, InputStream body) throws IOException {
            try {
                takeSnapshot(from, header, body).join();
            } catch (CompletionException e) {
                throw new IOException(String.valueOf(e.getCause().getMessage()), e);
            }
        }

        /** One at a time: a state takes in one other. */
        @Override
        public CompletableFuture<Void> takeSnapshot(long from, byte[] header, InputStream body)
                throws IOException {
            if (!receiving.tryAcquire()) {
                throw new IOException("another snapshot is coming in; this one comes later");
            }
            CompletableFuture<Void> outcome = null;
            SnapshotMetrics.Transfer transfer = metrics.receiving(from);
            long start = nanoTime.getAsLong();
            try {
                outcome = receive(from, message(header), body);
            } catch (StorageException e) {
                // The sender tries again.
                if (e instanceof StorageException.NoSpace full) {
                    disk.refuses(DiskSpace.Part.SNAPSHOT, full);
                }
                throw new IOException("the storage does not take it: " + e.getMessage(), e);
            } finally {
                if (outcome == null) {
                    transfer.end(false, nanoTime.getAsLong() - start);
                    receiving.release();
                }
            }
            return outcome.whenComplete((done, thrown) -> {
                long nanos = nanoTime.getAsLong() - start;
                transfer.end(thrown == null, nanos);
                if (thrown == null) metrics.saved(nanos);
                receiving.release();
            });
        }

        private Message message(byte[] header) throws IOException {
            try {
                Message message = MessageCodec.decode(header);
                PeerMessages.validate(message, true);
                if (message.to() == identity.memberId()) return message;
                throw new IOException("the snapshot is addressed to another member");
            } catch (IllegalArgumentException e) {
                throw new IOException(e.getMessage(), e);
            }
        }

        private CompletableFuture<Void> receive(long from, Message message, InputStream body)
                throws IOException {
            LOG.log(INFO, "receiving database snapshot", about(from, message.snapshot()));
            Applied at = new Applied(message.snapshot().index(), message.snapshot().term());
            Install install = state.beginInstall(at);
            boolean fed = false;
            try {
                format.read(message.snapshot(), body, install);
                install.prepare();
                disk.takes(DiskSpace.Part.SNAPSHOT);
                fed = true;
            } catch (IOException | StorageException.Foreign | StorageException.Corruption e) {
                var fields = about(from, message.snapshot());
                fields.put("error", String.valueOf(e.getMessage()));
                LOG.log(WARNING, "failed to receive database snapshot", fields);
                throw e;
            } finally {
                if (!fed) {
                    install.close();
                }
            }
            ArrivedSnapshot arrived =
                    new ArrivedSnapshot(message, install, new CompletableFuture<>());
            raft.accept(new Event.Arrived(arrived));
            return arrived.outcome()
                    .thenRun(() ->
                            LOG.log(
                                    INFO,
                                    "received database snapshot",
                                    about(from, message.snapshot())));
        }

        @Override
        public void unreachable(long to) {
            appends.failed(to);
            raft.accept(new Event.Unreachable(to));
        }

        @Override
        public void refused(long memberId, Refusal reason, String explanation) {
            if (reason == Refusal.CLUSTER_ID_MISMATCH) {
                // Etcd has words of its own for the caller of a stranger, and for the one that a
                // stranger calls (EX-08).
                boolean known;
                synchronized (Peers.this) {
                    known = Peers.this.known.containsKey(memberId);
                }
                String text =
                        known
                                ? "request sent was ignored by remote peer due to cluster ID mismatch"
                                : "request cluster ID mismatch";
                once(memberId, text, explanation);
            } else {
                once(memberId, explanation);
            }
            if (reason == Refusal.REMOVED && !state.isRemovedMember(memberId)) {
                removed.run();
            }
        }
    }
}
