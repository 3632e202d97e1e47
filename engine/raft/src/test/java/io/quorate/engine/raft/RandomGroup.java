package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.engine.raft.quorum.IdSet;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * A Raft group with a simulated network and disks, driven by one random event at a time and
 * observed by a global invariant checker.
 */
final class RandomGroup {
    private static final int MEMBER_COUNT = 6;

    /** Records the global history of the group and checks the safety properties against it. */
    private static final class InvariantChecker {
        private final Map<Long, Long> leaderByTerm = new HashMap<>();
        private final Map<EntryId, String> contentByEntryId = new HashMap<>();
        private final NavigableMap<Long, String> appliedContentByIndex = new TreeMap<>();
        // The highest entry committed in each term.
        private final NavigableMap<Long, EntryId> lastCommittedByTerm = new TreeMap<>();
        private long highestCommit;

        /** Election safety: at most one leader per term. */
        void checkElectionSafety(long id, long term) {
            assertEquals(id, leaderByTerm.computeIfAbsent(term, t -> id), "leader of term " + term);
        }

        /**
         * Log matching: entries with the same index and term are identical and have the same
         * predecessor.
         */
        void checkLogMatching(Entry entry, long previousTerm) {
            var content = contentOf(entry) + " after term " + previousTerm;
            var recordedContent = contentByEntryId.putIfAbsent(EntryId.of(entry), content);
            if (recordedContent != null) {
                assertEquals(recordedContent, content, "entry " + EntryId.of(entry));
            }
        }

        /**
         * State machine safety: all members apply the same entry, with the same configuration, at
         * each index.
         */
        void checkStateMachineSafety(Entry entry, ConfState conf) {
            var content = entry.term() + " " + contentOf(entry) + " " + conf;
            var recordedContent = appliedContentByIndex.putIfAbsent(entry.index(), content);
            if (recordedContent != null) {
                assertEquals(recordedContent, content, "applied at " + entry.index());
            }
        }

        /** Leader completeness: a leader has all entries committed in earlier terms. */
        void checkLeaderCompleteness(RawNode node, long term) {
            for (var entry : lastCommittedByTerm.headMap(term).values()) {
                long localTerm = node.raft.log.term(entry.index());
                boolean compacted = entry.index() < node.raft.log.firstIndex() - 1;
                assertTrue(
                        compacted || localTerm == entry.term(),
                        () -> "leader of term " + term + " lacks committed " + entry);
            }
        }

        void recordCommit(long leaderTerm, EntryId entry) {
            lastCommittedByTerm.merge(leaderTerm, entry, (a, b) -> a.index() > b.index() ? a : b);
            highestCommit = Math.max(highestCommit, entry.index());
        }

        private static String contentOf(Entry entry) {
            return entry.type() + " " + Arrays.hashCode(entry.data());
        }
    }

    /** A member with its disk and its queued storage work. */
    private final class Member implements LogStorage {
        final long id;
        final MemoryLogStorage disk = new MemoryLogStorage();
        final ArrayDeque<Message> pendingAppends = new ArrayDeque<>();
        final ArrayDeque<Message> pendingApplies = new ArrayDeque<>();
        // The state at each applied index since the last compaction. A crash may revert to any of
        // them.
        final NavigableMap<Long, ConfState> confByAppliedIndex = new TreeMap<>();
        // The hard state that would survive a power failure.
        HardState syncedHardState = HardState.EMPTY;
        boolean async;
        RawNode node;
        long lastCommit;
        boolean wasLeader;

        Member(long id, ConfState conf) {
            this.id = id;
            if (!conf.voters().isEmpty()) {
                var snapshot = new Snapshot(1, 1, conf, new byte[0]);
                disk.applySnapshot(snapshot);
                syncedHardState = new HardState(1, 0, 1);
                disk.setHardState(syncedHardState);
                confByAppliedIndex.put(1L, conf);
            } else {
                confByAppliedIndex.put(0L, ConfState.EMPTY);
            }
            start();
        }

        void start() {
            async = random.nextBoolean();
            node = new RawNode(config(this));
            node.setFollowerCommit(random.nextInt(4) > 0);
            lastCommit = node.status().hardState().commit();
            wasLeader = false;
        }

        long appliedIndex() {
            return confByAppliedIndex.lastKey();
        }

        @Override
        public InitialState initialState() {
            return new InitialState(disk.hardState(), confByAppliedIndex.lastEntry().getValue());
        }

        @Override
        public List<Entry> entries(long low, long high, long maxBytes)
                throws CompactedException, UnavailableException {
            return disk.entries(low, high, maxBytes);
        }

        @Override
        public long term(long index) throws CompactedException, UnavailableException {
            return disk.term(index);
        }

        @Override
        public long lastIndex() {
            return disk.lastIndex();
        }

        @Override
        public long firstIndex() {
            return disk.firstIndex();
        }

        @Override
        public Snapshot snapshot() throws SnapshotPendingException {
            if (random.nextInt(4) == 0) throw new SnapshotPendingException();
            var latestState = confByAppliedIndex.lastEntry();
            try {
                return new Snapshot(
                        latestState.getKey(),
                        disk.term(latestState.getKey()),
                        latestState.getValue(),
                        new byte[0]);
            } catch (CompactedException | UnavailableException e) {
                throw new AssertionError(e);
            }
        }
    }

    private final Random random;
    private final InvariantChecker checker = new InvariantChecker();
    private final List<Member> members = new ArrayList<>();
    private final List<Message> network = new ArrayList<>();
    private final ArrayDeque<String> history = new ArrayDeque<>();
    // For each read context, the highest commit index on any member when the read was requested.
    private final Map<Long, Long> minReadIndexByContext = new HashMap<>();
    private long lastReadId;
    private long lastProposalId;
    private IdSet partitionedMembers = IdSet.EMPTY;
    final java.util.Map<String, Integer> counts = new java.util.TreeMap<>();
    // Whether a partition delays messages instead of dropping them.
    private final boolean partitionDelaysMessages;
    private int lossPercent;
    private final boolean checkQuorum;
    private final boolean preVote;
    private final int maxInflight;
    private final long maxMessageBytes;
    private final int[] eventWeights;

    RandomGroup(Random random) {
        this.random = random;
        eventWeights = randomWeights();
        checkQuorum = random.nextBoolean();
        preVote = random.nextBoolean();
        maxInflight = 1 + random.nextInt(8);
        maxMessageBytes = random.nextInt(200);
        partitionDelaysMessages = random.nextBoolean();
        lossPercent = random.nextInt(30);
        long voters = 1 + random.nextInt(5);
        var conf = ConfState.ofVoters(LongStream.rangeClosed(1, voters).boxed().toList());
        for (long id = 1; id <= MEMBER_COUNT; id++) {
            members.add(new Member(id, id <= voters ? conf : ConfState.EMPTY));
        }
    }

    private RaftConfig config(Member member) {
        return new RaftConfig.Builder(member.id)
                .heartbeatTicks(1 + random.nextInt(2))
                .applied(member.appliedIndex())
                .asyncStorageWrites(member.async)
                .maxMessageBytes(maxMessageBytes)
                .maxCommittedBytesPerReady(1 + random.nextInt(300))
                .maxUncommittedBytes(random.nextInt(2) * 500)
                .maxInflightMessages(maxInflight)
                .checkQuorum(checkQuorum)
                .preVote(preVote)
                .stepDownOnRemoval(random.nextBoolean())
                .build(member, random);
    }

    /** Returns the number of indexes that any member has applied. */
    int appliedCount() {
        return checker.appliedContentByIndex.size();
    }

    /** Returns the number of indexes that the slowest voter has applied, after {@link #heal}. */
    int appliedCountOfSlowestVoter() {
        var conf = leader().node.status().conf();
        long minApplied = Long.MAX_VALUE;
        for (var member : members) {
            if (conf.voters().contains(member.id)) {
                minApplied = Math.min(minApplied, member.appliedIndex());
            }
        }
        return checker.appliedContentByIndex.headMap(minApplied, true).size();
    }

    String history() {
        return String.join("\n", history);
    }

    private void recordEvent(String event) {
        history.add(event);
        if (history.size() > 60) history.poll();
    }

    // ---- events

    /** The event types, with their average weights. */
    private enum Event {
        DELIVER(330),
        PROCESS_READY(230),
        STORE(130),
        APPLY(100),
        TICK(90),
        PROPOSE(60),
        READ(20),
        CHANGE_MEMBERSHIP(12),
        COMPACT(4),
        CRASH(2),
        PARTITION(2),
        TRANSFER(2),
        UNREACHABLE(4),
        FORGET_LEADER(2),
        CHANGE_LOSS(2),
        CAMPAIGN(2);

        final int weight;

        Event(int weight) {
            this.weight = weight;
        }
    }

    /**
     * Randomizes the weights, so that an event that is rare in one run is frequent or absent in
     * another.
     */
    private int[] randomWeights() {
        var weights = new int[Event.values().length];
        for (var event : Event.values()) {
            boolean common = event.weight >= 60;
            int factor = common ? 2 + random.nextInt(5) : (1 << 2 * random.nextInt(5)) / 4;
            weights[event.ordinal()] = event.weight * factor;
        }
        return weights;
    }

    private Event randomEvent() {
        int remainingWeight = random.nextInt(Arrays.stream(eventWeights).sum());
        for (var event : Event.values()) {
            remainingWeight -= eventWeights[event.ordinal()];
            if (remainingWeight < 0) return event;
        }
        throw new AssertionError("weights do not add up");
    }

    /** Runs one random event on a random member. */
    void runEvent() {
        var member = members.get(random.nextInt(members.size()));
        switch (randomEvent()) {
            case DELIVER -> deliverRandomMessage();
            case PROCESS_READY -> processReady(member);
            case STORE -> processNextAppend(member);
            case APPLY -> processNextApply(member);
            case TICK -> member.node.tick();
            case PROPOSE -> propose(random.nextBoolean() ? member : leaderOrElse(member));
            case READ -> requestReadIndex(member);
            case CHANGE_MEMBERSHIP -> changeMembership(leaderOrElse(member));
            case COMPACT -> compact(member);
            case CRASH -> crash(member);
            case PARTITION -> partition();
            case TRANSFER ->
                    leaderOrElse(member).node.transferLeader(1 + random.nextInt(MEMBER_COUNT));
            case UNREACHABLE -> member.node.reportUnreachable(1 + random.nextInt(MEMBER_COUNT));
            case FORGET_LEADER -> {
                if (random.nextBoolean()) member.node.forgetLeader();
                else reportLeaderDown(member);
            }
            case CHANGE_LOSS -> lossPercent = random.nextInt(4) * random.nextInt(10);
            case CAMPAIGN -> member.node.campaign();
        }
        checkInvariants(member);
    }

    private static void reportLeaderDown(Member member) {
        if (member.node.reportDown(member.node.raft.leader).isPresent()) {
            member.node.campaignEarly();
        }
    }

    private void deliverRandomMessage() {
        if (network.isEmpty()) return;
        var message = network.remove(random.nextInt(network.size()));
        boolean crossesPartition =
                partitionedMembers.contains(message.to())
                        != partitionedMembers.contains(message.from());
        if (crossesPartition && partitionDelaysMessages && network.size() < 300) {
            network.add(message);
            return;
        }
        if (crossesPartition || random.nextInt(100) < lossPercent) {
            drop(message);
            return;
        }
        if (random.nextInt(20) == 0) network.add(message);
        deliver(message);
    }

    private void drop(Message message) {
        // A transport reports a snapshot that it could not send.
        if (message.type() == MessageType.SNAP) reportSnapshot(message, false);
    }

    private void reportSnapshot(Message snapshot, boolean received) {
        member(snapshot.from()).node.reportSnapshot(snapshot.to(), received);
    }

    private void deliver(Message message) {
        recordEvent("deliver " + TranscriptFormatter.formatMessage(message));
        // The validator must accept everything that correct members send.
        PeerMessageValidator.validate(message, message.type() == MessageType.SNAP);
        var to = member(message.to());
        step(to, message);
        if (message.type() == MessageType.SNAP) reportSnapshot(message, true);
        checkInvariants(to);
    }

    private Member member(long id) {
        return members.get((int) id - 1);
    }

    private void step(Member member, Message message) {
        try {
            member.node.step(message);
        } catch (ProposalDroppedException e) {
            recordEvent("dropped at " + member.id);
        }
    }

    /**
     * Takes a Ready. With synchronous writes, handles it immediately or crashes before the write.
     */
    private void processReady(Member member) {
        if (!member.node.hasReady()) return;
        var ready = member.node.ready();
        recordEvent(
                "ready "
                        + member.id
                        + " "
                        + TranscriptFormatter.formatReady(ready).strip().replace("\n", "; "));
        for (var state : ready.readStates()) checkReadIndex(state);
        if (member.async) {
            for (var message : ready.messages()) {
                if (message.to() == RawNode.APPEND_THREAD) member.pendingAppends.add(message);
                else if (message.to() == RawNode.APPLY_THREAD) member.pendingApplies.add(message);
                else network.add(message);
            }
            return;
        }
        if (random.nextInt(200) == 0) {
            // The power fails before the write, so nothing was sent.
            restart(member);
            return;
        }
        var hardState = ready.hardState() == null ? HardState.EMPTY : ready.hardState();
        write(member, hardState, ready.entries(), ready.snapshot(), ready.mustSync());
        network.addAll(ready.messages());
        applyEntries(member, ready.committedEntries());
        member.node.advance(ready);
    }

    private void processNextAppend(Member member) {
        var append = member.pendingAppends.poll();
        if (append == null) return;
        recordEvent("store " + TranscriptFormatter.formatMessage(append));
        var hardState = new HardState(append.term(), append.vote(), append.commit());
        // A write without responses need not be synced.
        write(
                member,
                hardState,
                append.entries(),
                append.snapshot(),
                !append.responses().isEmpty());
        for (var response : append.responses()) {
            if (response.to() == member.id) step(member, response);
            else network.add(response);
        }
    }

    private void write(
            Member member,
            HardState hardState,
            List<Entry> entries,
            Snapshot snapshot,
            boolean sync) {
        if (!hardState.isEmpty()) member.disk.setHardState(hardState);
        if (snapshot != null) {

            member.disk.applySnapshot(snapshot);
            member.confByAppliedIndex.clear();
            member.confByAppliedIndex.put(snapshot.index(), snapshot.conf());
        }
        member.disk.append(entries);
        for (var entry : entries) {
            long previousTerm = stableTerm(member, entry.index() - 1);
            if (previousTerm >= 0) checker.checkLogMatching(entry, previousTerm);
        }
        if (sync || snapshot != null || !entries.isEmpty()) {
            member.syncedHardState = member.disk.hardState();
        }
    }

    private void processNextApply(Member member) {
        var applyMessage = member.pendingApplies.poll();
        if (applyMessage == null) return;
        applyEntries(member, applyMessage.entries());
        for (var response : applyMessage.responses()) step(member, response);
    }

    private void applyEntries(Member member, List<Entry> entries) {
        for (var entry : entries) {
            // A snapshot has already covered this entry.
            if (entry.index() <= member.appliedIndex()) continue;
            assertEquals(member.appliedIndex() + 1, entry.index(), "next to apply at " + member.id);
            assertEquals(entry.term(), stableTerm(member, entry.index()), "applied but not stable");
            var conf = member.confByAppliedIndex.lastEntry().getValue();
            if (entry.type() != EntryType.NORMAL) {
                conf = member.node.applyConfChange(ConfChangeCodec.decode(entry));
            }
            checker.checkStateMachineSafety(entry, conf);
            member.confByAppliedIndex.put(entry.index(), conf);
        }
    }

    private static long stableTerm(Member member, long index) {
        try {
            return member.disk.term(index);
        } catch (LogStorage.CompactedException | LogStorage.UnavailableException e) {
            return -1;
        }
    }

    private void propose(Member member) {
        var data = ByteBuffer.allocate(8 + random.nextInt(40)).putLong(0, ++lastProposalId).array();
        try {
            member.node.propose(data);
        } catch (ProposalDroppedException e) {
            recordEvent("proposal dropped at " + member.id);
        }
    }

    private void requestReadIndex(Member member) {
        minReadIndexByContext.put(++lastReadId, checker.highestCommit);
        member.node.readIndex(ByteBuffer.allocate(8).putLong(0, lastReadId).array());
    }

    /**
     * Linearizability: a read index covers everything that was committed when the read was
     * requested.
     */
    private void checkReadIndex(ReadState state) {
        long commitAtRequest =
                minReadIndexByContext.get(ByteBuffer.wrap(state.context()).getLong());
        assertTrue(
                state.index() >= commitAtRequest,
                () -> "stale read: " + state.index() + " < " + commitAtRequest);
    }

    private void changeMembership(Member member) {
        var conf = member.node.status().conf();
        if (member.node.status().softState().role() != RaftRole.LEADER) return;
        var change =
                conf.votersOutgoing().isEmpty() ? randomChange(conf) : leaveJointIfExplicit(conf);
        if (change == null) return;
        recordEvent("propose " + change.steps() + " at " + member.id);
        try {
            member.node.proposeConfChange(change);
        } catch (ProposalDroppedException e) {
            recordEvent("change dropped at " + member.id);
        }
    }

    private ConfChange leaveJointIfExplicit(ConfState conf) {
        return conf.autoLeave() ? null : TestGroup.parseChange("");
    }

    private ConfChange randomChange(ConfState conf) {
        var transition = ConfChange.Transition.values()[random.nextInt(3)];
        var steps = new ArrayList<ConfChange.Step>();
        int count = transition == ConfChange.Transition.AUTO ? 1 : 1 + random.nextInt(3);
        int voters = conf.voters().size();
        for (int i = 0; i < count; i++) {
            long id = 1 + random.nextInt(MEMBER_COUNT);
            var kind = ConfChange.Kind.values()[random.nextInt(4)];
            boolean removesVoter =
                    kind == ConfChange.Kind.REMOVE_NODE || kind == ConfChange.Kind.ADD_LEARNER_NODE;
            // Keep enough voters, or the change could not be applied.
            if (removesVoter && --voters < 2) continue;
            steps.add(new ConfChange.Step(kind, id));
        }
        return steps.isEmpty() ? null : new ConfChange(transition, steps, new byte[0]);
    }

    private void compact(Member member) {
        long compactIndex = member.appliedIndex() - random.nextInt(5);
        if (compactIndex < member.disk.firstIndex()
                || compactIndex > member.node.status().applied()) {
            return;
        }
        recordEvent("compact " + member.id + " to " + compactIndex);
        var conf = member.confByAppliedIndex.floorEntry(compactIndex).getValue();
        member.disk.createSnapshot(compactIndex, conf, new byte[0]);
        member.disk.compact(compactIndex);
        member.confByAppliedIndex.headMap(compactIndex, false).clear();
    }

    /**
     * Simulates a power failure: queued writes are lost, and the hard state reverts to the last
     * synced one.
     */
    private void crash(Member member) {
        member.disk.setHardState(member.syncedHardState);
        // The state reverts to an earlier applied index.
        int lostStates = random.nextInt(member.confByAppliedIndex.size());
        for (int i = 0; i < lostStates; i++) member.confByAppliedIndex.pollLastEntry();
        restart(member);
    }

    private void restart(Member member) {
        recordEvent("restart " + member.id + " from " + member.appliedIndex());
        member.pendingAppends.clear();
        member.pendingApplies.clear();
        member.start();
    }

    private void partition() {
        partitionedMembers = IdSet.EMPTY;
        if (random.nextInt(3) != 0) return;
        if (random.nextBoolean()) {
            partitionedMembers = partitionedMembers.with(leaderOrElse(members.getFirst()).id);
        }
        for (int i = random.nextInt(3); i > 0; i--) {
            partitionedMembers = partitionedMembers.with(1 + random.nextInt(MEMBER_COUNT));
        }
        recordEvent("partition " + partitionedMembers);
    }

    // ---- checks

    private void checkInvariants(Member member) {
        var raft = member.node.raft;
        long commit = raft.log.committed();
        assertTrue(commit >= member.lastCommit, "commit index decreased on member " + member.id);
        boolean isLeader = raft.role() == RaftRole.LEADER;
        if (isLeader) {
            checker.checkElectionSafety(member.id, raft.term);
            if (!member.wasLeader) checker.checkLeaderCompleteness(member.node, raft.term);
        }
        // A follower may be the first to commit an entry of the current term.
        if (commit > member.lastCommit && (isLeader || raft.log.term(commit) == raft.term)) {
            checker.recordCommit(raft.term, new EntryId(raft.log.term(commit), commit));
        }
        member.wasLeader = isLeader;
        member.lastCommit = commit;
    }

    // ---- recovery

    /**
     * Stops all faults. The group must then commit and apply a proposal within a bounded number of
     * rounds.
     */
    void heal() {
        partitionedMembers = IdSet.EMPTY;
        lossPercent = 0;
        long proposalsBeforeHeal = lastProposalId;
        for (int round = 0; round < 2_000; round++) {
            for (var member : members) {
                // Restart a removed leader that has not stepped down, as an operator would.
                boolean isVoter =
                        member.node.raft.tracker.membership().voters().contains(member.id);
                if (!isVoter && member.node.raft.role() == RaftRole.LEADER) restart(member);
                member.node.tick();
                stabilize();
            }
            if (isCaughtUp()) {
                if (lastProposalId > proposalsBeforeHeal) return;
                propose(leader());
                stabilize();
            }
        }
        throw new AssertionError("no progress after all faults stopped: " + describeMembers());
    }

    private boolean isCaughtUp() {
        var leader = leader();
        if (leader == null) return false;
        var conf = leader.node.status().conf();
        if (!conf.votersOutgoing().isEmpty() && !conf.autoLeave()) changeMembership(leader);
        if (!conf.votersOutgoing().isEmpty()) return false;
        for (var member : members) {
            if (!conf.voters().contains(member.id)) continue;
            if (member.appliedIndex() < leader.disk.lastIndex()) return false;
        }
        return leader.node.raft.log.committed() == leader.disk.lastIndex();
    }

    private Member leaderOrElse(Member fallback) {
        var leader = leader();
        return leader == null ? fallback : leader;
    }

    private Member leader() {
        Member latestLeader = null;
        for (var member : members) {
            if (member.node.raft.role() != RaftRole.LEADER) continue;
            if (!member.node.raft.tracker.membership().voters().contains(member.id)) continue;
            if (latestLeader == null || member.node.raft.term > latestLeader.node.raft.term) {
                latestLeader = member;
            }
        }
        return latestLeader;
    }

    private void stabilize() {
        for (int round = 0; round < 10_000; round++) {
            boolean idle = network.isEmpty();
            while (!network.isEmpty()) {
                var message = network.removeFirst();
                deliver(message);
            }
            for (var member : members) {
                idle &= !member.node.hasReady();
                idle &= member.pendingAppends.isEmpty() && member.pendingApplies.isEmpty();
                processReady(member);
                while (!member.pendingAppends.isEmpty()) processNextAppend(member);
                while (!member.pendingApplies.isEmpty()) processNextApply(member);
                checkInvariants(member);
            }
            if (idle) return;
        }
        throw new AssertionError("the group did not stabilize: " + describeMembers());
    }

    private String describeMembers() {
        var text = new StringBuilder();
        for (var member : members) {
            text.append('\n').append(member.node.status());
            text.append(" log ").append(member.node.raft.log);
        }
        return text.toString();
    }
}
