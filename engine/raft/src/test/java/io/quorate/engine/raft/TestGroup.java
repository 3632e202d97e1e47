package io.quorate.engine.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.engine.raft.quorum.IdSet;
import io.quorate.engine.raft.tracker.Progress;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;

/**
 * A Raft group that tests drive synchronously. {@link #stabilize} persists, sends, delivers and
 * applies until all members are idle. Each member starts from a snapshot at index 1, term 1.
 */
final class TestGroup {
    static final int ELECTION_TICKS = 10;

    /** A member with its stable storage and applied commands. */
    final class Member {
        final long id;
        final MemoryLogStorage storage = new MemoryLogStorage();
        final List<String> applied = new ArrayList<>();
        final List<ReadState> reads = new ArrayList<>();
        final List<String> logLines = new ArrayList<>();
        RawNode node;
        ConfState conf;
        private long appliedIndex;

        private Member(long id, ConfState conf) {
            this.id = id;
            this.conf = conf;
            if (!conf.voters().isEmpty()) {
                storage.applySnapshot(new Snapshot(1, 1, conf, new byte[0]));
                storage.setHardState(new HardState(1, 0, 1));
                appliedIndex = 1;
            }
            start();
        }

        private void start() {
            node = new RawNode(configCustomizer.apply(config(id, storage, appliedIndex, logger())));
        }

        private RaftLogger logger() {
            return (level, message) -> logLines.add(message);
        }

        /** Restarts the member from its stable storage. */
        void restart() {
            start();
        }

        RaftStatus status() {
            return node.status();
        }

        RaftRole role() {
            return status().softState().role();
        }

        long leader() {
            return status().softState().leader();
        }

        long term() {
            return status().hardState().term();
        }

        long commit() {
            return status().hardState().commit();
        }

        Progress progress(long memberId) {
            return node.raft.tracker.get(memberId);
        }

        void propose(String text) throws ProposalDroppedException {
            node.propose(text.getBytes(UTF_8));
        }

        void tick(int times) {
            for (int i = 0; i < times; i++) node.tick();
        }

        /** Ticks long enough for any randomized election timeout to expire. */
        void expireElectionTimeout() {
            tick(2 * ELECTION_TICKS);
        }

        /** Persists and applies one Ready, and puts its messages on the network. */
        Ready processReady() {
            var ready = node.ready();
            if (ready.hardState() != null) storage.setHardState(ready.hardState());
            if (ready.snapshot() != null) installSnapshot(ready.snapshot());
            storage.append(ready.entries());
            network.addAll(ready.messages());
            reads.addAll(ready.readStates());
            ready.committedEntries().forEach(this::apply);
            if (!ready.committedEntries().isEmpty()) takeSnapshot();
            node.advance(ready);
            return ready;
        }

        private void installSnapshot(Snapshot snapshot) {
            storage.applySnapshot(snapshot);
            applied.clear();
            var data = new String(snapshot.data(), UTF_8);
            if (!data.isEmpty()) applied.addAll(List.of(data.split(",")));
            appliedIndex = snapshot.index();
            conf = snapshot.conf();
        }

        private void apply(Entry entry) {
            appliedIndex = entry.index();
            if (entry.type() != EntryType.NORMAL) {
                conf = node.applyConfChange(ConfChangeCodec.decode(entry));
            } else if (entry.data().length > 0) {
                applied.add(new String(entry.data(), UTF_8));
            }
        }

        private void takeSnapshot() {
            var data = String.join(",", applied).getBytes(UTF_8);
            storage.createSnapshot(appliedIndex, conf, data);
        }

        /** Compacts the log up to the applied index. */
        void compact() {
            storage.compact(appliedIndex);
        }

        boolean hasLogged(String fragment) {
            return logLines.stream().anyMatch(line -> line.contains(fragment));
        }
    }

    private final Map<Long, Member> members = new TreeMap<>();
    private final UnaryOperator<RaftConfig> configCustomizer;
    private final Random random = new Random(1);
    private Predicate<Message> dropFilter = message -> false;

    /** Messages in flight. */
    final List<Message> network = new ArrayList<>();

    /** Creates a group with the voters 1 to {@code voters}. */
    TestGroup(int voters) {
        this(voters, config -> config);
    }

    TestGroup(int voters, UnaryOperator<RaftConfig> configCustomizer) {
        this(
                ConfState.ofVoters(LongStream.rangeClosed(1, voters).boxed().toList()),
                configCustomizer);
    }

    TestGroup(ConfState conf, UnaryOperator<RaftConfig> configCustomizer) {
        this.configCustomizer = configCustomizer;
        conf.voters().forEach(id -> members.put(id, new Member(id, conf)));
        conf.learners().forEach(id -> members.put(id, new Member(id, conf)));
    }

    private RaftConfig config(long id, LogStorage storage, long applied, RaftLogger logger) {
        return new RaftConfig.Builder(id)
                .electionTicks(ELECTION_TICKS)
                .applied(applied)
                .maxMessageBytes(RaftLogView.NO_LIMIT)
                .maxCommittedBytesPerReady(RaftLogView.NO_LIMIT)
                .logger(logger)
                .build(storage, random);
    }

    /** Returns a copy of a configuration with the given options. */
    static RaftConfig withOptions(
            RaftConfig base, boolean checkQuorum, boolean preVote, boolean stepDownOnRemoval) {
        return withOptions(
                base,
                base.maxMessageBytes(),
                base.maxInflightMessages(),
                checkQuorum,
                preVote,
                stepDownOnRemoval,
                base.readMode());
    }

    static RaftConfig withOptions(
            RaftConfig base,
            long maxMessageBytes,
            int maxInflightMessages,
            boolean checkQuorum,
            boolean preVote,
            boolean stepDownOnRemoval,
            RaftConfig.ReadMode readMode) {
        return new RaftConfig(
                base.id(),
                base.electionTicks(),
                base.heartbeatTicks(),
                base.storage(),
                base.applied(),
                false,
                maxMessageBytes,
                base.maxCommittedBytesPerReady(),
                base.maxUncommittedBytes(),
                maxInflightMessages,
                0,
                checkQuorum,
                preVote,
                base.disableProposalForwarding(),
                stepDownOnRemoval,
                base.random(),
                base.logger(),
                readMode,
                false,
                false,
                base.reduceMessages());
    }

    Member get(long id) {
        return members.get(id);
    }

    /** Adds a member with an empty log and configuration. */
    Member addEmptyMember(long id) {
        var member = new Member(id, ConfState.EMPTY);
        members.put(id, member);
        return member;
    }

    /** Drops the matching messages from now on. */
    void dropIf(Predicate<Message> filter) {
        dropFilter = filter;
    }

    /** Partitions these members from all others. */
    void isolate(long... ids) {
        var isolatedIds = IdSet.of(ids);
        dropIf(message ->
                isolatedIds.contains(message.to()) != isolatedIds.contains(message.from()));
    }

    void heal() {
        dropIf(message -> false);
    }

    /** Persists, sends, delivers and applies until all members are idle. */
    void stabilize() {
        boolean busy = true;
        for (int round = 0; busy; round++) {
            if (round == 10_000) throw new AssertionError("the group did not stabilize");
            busy = false;
            for (var member : members.values()) {
                while (member.node.hasReady()) {
                    member.processReady();
                    busy = true;
                }
            }
            busy |= deliverAll();
        }
    }

    /** Delivers the messages that are currently in flight, and returns whether there were any. */
    boolean deliverAll() {
        var inFlight = List.copyOf(network);
        network.clear();
        inFlight.forEach(this::deliver);
        return !inFlight.isEmpty();
    }

    void deliver(Message message) {
        var recipient = members.get(message.to());
        if (recipient == null || dropFilter.test(message)) return;
        try {
            recipient.node.step(message);
        } catch (ProposalDroppedException e) {
            // A forwarded proposal may be dropped, like any message.
            recipient.logLines.add("dropped a proposal from " + message.from());
        }
    }

    /** Makes a member campaign and returns it once it is the leader. */
    Member elect(long id) {
        get(id).node.campaign();
        stabilize();
        if (get(id).role() != RaftRole.LEADER) {
            throw new AssertionError(get(id).logLines.toString());
        }
        return get(id);
    }

    /**
     * Parses a change such as {@code "v4 r1"}: v adds a voter, l adds a learner, and r removes a
     * member.
     */
    static ConfChange parseChange(String steps) {
        return parseChange(ConfChange.Transition.AUTO, steps);
    }

    static ConfChange parseChange(ConfChange.Transition transition, String steps) {
        var tokens = List.of(steps.split(" ")).stream().filter(step -> !step.isEmpty());
        return new ConfChange(
                transition, tokens.map(TranscriptGroup::parseStep).toList(), new byte[0]);
    }
}
