package io.quorate.engine.simulator.cluster;

import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.membership.WitnessClient;
import io.quorate.engine.node.witness.WitnessStatus;
import io.quorate.engine.node.witness.WitnessStatus.State;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.witness.WitnessStore.Versioned;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * A witness store that delays calls, loses responses, and applies writes after their timeout. It
 * checks two invariants of ADR 48: a member acts alone only while it holds the record, and a record
 * is freed only when the peer has what was committed alone.
 */
final class SimulatedWitness {
    private static final long MILLI = 1_000_000;
    private static final long TIMEOUT_NANOS = 700 * MILLI;
    private static final long MAX_LATENESS_NANOS = 4000 * MILLI;

    private final SimulatedCluster cluster;
    private final RandomGenerator random;
    private final Map<String, Versioned> records = new HashMap<>();

    /** By record name: the highest index that a member has committed while it acted alone. */
    private final Map<String, LoneCommit> loneCommits = new HashMap<>();

    /** The record of each running member's last call. */
    private final Map<Machine, String> recordInUse = new HashMap<>();

    private Consumer<Machine> onRelease = _ -> {};
    private boolean ignoresConditions;
    private int failurePercent;
    private long unreachableUntil;
    private long writeCount;
    private int claimCount;
    private int lateWriteCount;

    private record LoneCommit(long index, long peerId) {}

    SimulatedWitness(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.random = cluster.random();
    }

    /** Sets the share of calls that time out. Most of those take effect, some of them later. */
    void setFailurePercent(int percent) {
        failurePercent = percent;
    }

    /** Lets every write succeed, which includes what a store can do that is not atomic. */
    void setIgnoresConditions(boolean value) {
        ignoresConditions = value;
    }

    /** Returns an action that restores the current records, as from a backup. */
    Runnable backUp() {
        Map<String, Versioned> backup = Map.copyOf(records);
        return () -> records.putAll(backup);
    }

    /** Sets the action to take when a member starts to free a record. */
    void onRelease(Consumer<Machine> action) {
        onRelease = action;
    }

    /** Makes all calls time out without an effect for the given time. */
    void cutOff(long nanos) {
        unreachableUntil = cluster.scheduler().now() + nanos;
    }

    /** Returns how many writes have taken effect. */
    long writeCount() {
        return writeCount;
    }

    /** Returns how many claims have taken effect. */
    int claimCount() {
        return claimCount;
    }

    /** Returns how many writes have taken effect after their timeout. */
    int lateWriteCount() {
        return lateWriteCount;
    }

    /** Returns the state that a running member reports. */
    static State stateOf(Machine machine) {
        Cluster member = machine.incarnation().node().cluster();
        return member.witnessStatus().map(WitnessStatus::state).orElse(State.INACTIVE);
    }

    WitnessClient clientOf(NodeIncarnation caller) {
        return new WitnessClient() {
            @Override
            public CompletableFuture<Optional<Versioned>> read(String name) {
                return call(caller, name, "read", () -> Optional.ofNullable(records.get(name)));
            }

            @Override
            public CompletableFuture<Optional<String>> compareAndSet(
                    String name, @Nullable String expectedVersion, String value) {
                if (value.contains("held")) checkClaimantHasPosition(caller, name, expectedVersion);
                if (value.contains("free")) onRelease.accept(caller.machine());
                return call(caller, name, value, () -> write(name, expectedVersion, value));
            }
        };
    }

    private <T> CompletableFuture<T> call(
            NodeIncarnation caller, String name, String description, Supplier<T> operation) {
        recordInUse.put(caller.machine(), name);
        var result = new CompletableFuture<T>();
        EventScheduler scheduler = cluster.scheduler();
        String event = "witness: " + description + " from " + caller;
        boolean reachable = scheduler.now() >= unreachableUntil;
        if (reachable && random.nextInt(100) >= failurePercent) {
            scheduler.schedule(
                    randomLatency(),
                    event,
                    () -> {
                        T response = operation.get();
                        caller.executeAfter(
                                randomLatency(),
                                "witness responds",
                                () -> result.complete(response));
                    });
            return result;
        }
        caller.executeAfter(
                TIMEOUT_NANOS,
                "witness times out",
                () -> result.completeExceptionally(new IOException("timed out")));
        if (reachable && random.nextInt(4) > 0) {
            long delay = random.nextLong(random.nextBoolean() ? TIMEOUT_NANOS : MAX_LATENESS_NANOS);
            scheduler.schedule(
                    delay,
                    event + ", without a response",
                    () -> {
                        long writesBefore = writeCount;
                        var _ = operation.get();
                        if (writeCount > writesBefore && delay > TIMEOUT_NANOS) lateWriteCount++;
                    });
        }
        return result;
    }

    private long randomLatency() {
        boolean slow = failurePercent > 0 && random.nextInt(10) == 0;
        return random.nextLong(slow ? TIMEOUT_NANOS / 2 : 20 * MILLI);
    }

    private Optional<String> write(String name, @Nullable String expectedVersion, String value) {
        Optional<String> version = Optional.ofNullable(records.get(name)).map(Versioned::version);
        if (!version.equals(Optional.ofNullable(expectedVersion)) && !ignoresConditions) {
            return Optional.empty();
        }
        var written = new Versioned(value, Long.toString(++writeCount));
        records.put(name, written);
        cluster.scheduler().note("witness: " + name + " = " + value);
        if (value.contains("held")) claimCount++;
        if (value.contains("free") && !cluster.mayDiverge) checkPeerHasLoneCommits(name);
        return Optional.of(written.version());
    }

    private void checkClaimantHasPosition(
            NodeIncarnation caller, String name, @Nullable String expectedVersion) {
        Versioned record = records.get(name);
        if (record == null || !record.version().equals(expectedVersion)) return;
        String value = record.value();
        long index = Long.parseUnsignedLong(value.substring(value.lastIndexOf(' ') + 1), 16);
        if (value.startsWith("2 ") && caller.log().lastIndex() < index) {
            throw cluster.recordViolation(
                    new InvariantViolationError(
                            "claim from below: %s lacks entry %d".formatted(caller, index)));
        }
    }

    private void checkPeerHasLoneCommits(String name) {
        LoneCommit commit = loneCommits.get(name);
        Machine peer = commit == null ? null : cluster.findMachine(commit.peerId);
        if (commit == null || peer == null || peer.hasLostVolume()) return;
        if (peer.disk().durableLog().lastIndex() < commit.index) {
            throw new InvariantViolationError(
                    "freed too early: %s lacks the committed entry %d"
                            .formatted(peer, commit.index));
        }
    }

    /** Checks the members that act alone. */
    void afterEvent() {
        for (Machine machine : cluster.machines()) {
            if (!machine.isUp()) continue;
            Cluster member = machine.incarnation().node().cluster();
            if (stateOf(machine) == State.DIVERGED) {
                throw new InvariantViolationError("diverged without a cause: " + machine);
            }
            if (!member.isAlone()) continue;
            List<Member> peers =
                    member.membership().members().stream()
                            .filter(other -> !other.learner() && other.id() != machine.id())
                            .toList();
            if (peers.size() > 1) {
                throw new InvariantViolationError("added a voter alone: " + machine);
            }
            String name = recordInUse.getOrDefault(machine, "");
            Versioned record = records.get(name);
            String claim = "held " + Long.toHexString(machine.id()) + " ";
            if (record == null || !record.value().contains(claim)) {
                throw new InvariantViolationError(
                        "alone without the witness: %s, but the record is %s"
                                .formatted(machine, record));
            }
            if (peers.size() == 1 && member.leader() == machine.id()) {
                loneCommits.put(
                        name, new LoneCommit(member.committedIndex(), peers.getFirst().id()));
            }
        }
    }
}
