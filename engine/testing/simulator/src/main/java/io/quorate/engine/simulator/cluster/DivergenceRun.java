package io.quorate.engine.simulator.cluster;

import static io.quorate.engine.node.witness.WitnessStatus.State.DIVERGED;
import static io.quorate.engine.node.witness.WitnessStatus.State.PROTECTED;
import static io.quorate.engine.simulator.cluster.RegisterWorkload.bytes;
import static io.quorate.engine.simulator.cluster.SimulatedWitness.stateOf;

import io.quorate.engine.node.Node;
import io.quorate.engine.node.witness.WitnessStatus.State;
import io.quorate.engine.simulator.scenario.SimulationResult;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.model.RangeQuery;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * Breaks the assumptions of a witness, and checks what ADR 50 promises then: the members end either
 * protected with the same data, or diverged without a leader. Either way, each still has the writes
 * that it has acknowledged, unless its own disk was reverted.
 */
final class DivergenceRun {
    private static final long SECOND = 1_000_000_000;

    /** The time within which a member's commit index is durable. */
    private static final long SAVE_NANOS = 2 * SECOND;

    /** Exceeds the delay of any message, as the time to revert a disk and to boot does. */
    private static final long BOOT_NANOS = 10 * SECOND;

    /** A run normally takes a few thousand. */
    private static final long MAX_EVENTS = 200_000;

    private final SimulatedCluster cluster;
    private final SimulatedWitness witness;
    private final RandomGenerator random;
    private final List<Machine> machines;
    private final List<Write> acknowledged = new ArrayList<>();
    private int writeCount;

    private record Write(Machine machine, String key) {}

    DivergenceRun(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.witness = cluster.witness().orElseThrow();
        this.random = cluster.random();
        this.machines = cluster.machines();
    }

    /** Runs the scenario on a cluster whose two members have been started. */
    SimulationResult run(long seed) {
        cluster.nemesis().stop();
        cluster.crashInjector().stop();
        await(120 * SECOND, () -> areBoth(PROTECTED));
        injectFaults(random.nextInt(3));
        switch (random.nextInt(4)) {
            case 0 -> raceForTheWitness();
            case 1 -> restoreWitness();
            default -> revertDisk(machines.get(random.nextInt(2)));
        }
        injectFaults(random.nextInt(4));

        // The members must find out by themselves, and remember it.
        witness.cutOff(5 * SECOND);
        cluster.network().stopFaults();
        cluster.network().heal();
        machines.forEach(DivergenceRun::start);
        pass(5 * SECOND);
        machines.forEach(Machine::crash);
        pass(BOOT_NANOS);
        machines.forEach(Machine::start);
        checkOutcome();
        EventScheduler scheduler = cluster.scheduler();
        return new SimulationResult(
                seed,
                scheduler.eventCount(),
                scheduler.now(),
                node(machines.getFirst()).cluster().committedIndex(),
                acknowledged.size(),
                writeCount - acknowledged.size(),
                0,
                0,
                Map.of(),
                cluster.trace().digest());
    }

    private void raceForTheWitness() {
        witness.setIgnoresConditions(true);
        cutLink();
        writeFor(3 * SECOND);
        witness.setIgnoresConditions(false);
    }

    private void restoreWitness() {
        Runnable restore = witness.backUp();
        injectFaults(1 + random.nextInt(2));
        restore.run();
        writeFor(3 * SECOND);
    }

    private void revertDisk(Machine victim) {
        VirtualDisk snapshot = victim.snapshotDisk();
        writeFor(random.nextLong(4 * SECOND));
        injectFaults(random.nextInt(2) * random.nextInt(4));
        victim.crash();
        if (random.nextInt(4) > 0) machines.forEach(Machine::crash);
        pass(BOOT_NANOS);
        victim.revertDisk(snapshot);
        acknowledged.removeIf(write -> write.machine == victim);
        victim.start();
        writeFor(random.nextLong(8 * SECOND));
    }

    private void injectFaults(int count) {
        for (int i = 0; i < count; i++) {
            Machine victim = machines.get(random.nextInt(2));
            switch (random.nextInt(5)) {
                case 0 -> victim.crash();
                case 1 -> cutLink();
                case 2 -> cluster.network().heal();
                default -> start(victim);
            }
            writeFor(random.nextLong(4 * SECOND));
        }
    }

    private void cutLink() {
        cluster.network().cut(machines.getFirst().id(), machines.getLast().id());
        cluster.network().cut(machines.getLast().id(), machines.getFirst().id());
    }

    private static void start(Machine machine) {
        if (!machine.isUp()) machine.start();
    }

    private void writeFor(long nanos) {
        long end = cluster.scheduler().now() + nanos;
        while (cluster.scheduler().now() < end) {
            cluster.runningMachines().forEach(this::write);
            pass(random.nextLong(SECOND / 2));
        }
    }

    private void write(Machine machine) {
        NodeIncarnation process = machine.incarnation();
        String key = "key-" + writeCount++;
        Runnable record =
                () -> {
                    if (stateOf(machine) != DIVERGED) acknowledged.add(new Write(machine, key));
                };
        process.node()
                .kv()
                .propose(RegisterWorkload.putCommand(bytes(key), "value"))
                .thenRun(() -> process.executeAfter(SAVE_NANOS, "has saved " + key, record));
        process.scheduleReadyLoops();
    }

    private void pass(long nanos) {
        var elapsed = new CompletableFuture<Void>();
        cluster.scheduler().schedule(nanos, "---- next step", () -> elapsed.complete(null));
        await(nanos + 1, elapsed::isDone);
    }

    private boolean await(long timeoutNanos, BooleanSupplier condition) {
        return cluster.runUntil(
                timeoutNanos,
                () -> {
                    require(
                            cluster.scheduler().eventCount() < MAX_EVENTS,
                            "endless exchange of messages");
                    return condition.getAsBoolean();
                });
    }

    private void checkOutcome() {
        pass(5 * SECOND);
        require(
                await(60 * SECOND, () -> areBoth(PROTECTED) || areBoth(DIVERGED)),
                "neither protected nor diverged");
        pass(3 * SECOND);
        if (areBoth(DIVERGED)) {
            require(cluster.leader() == null, "diverged, but still serving");
        } else {
            long hashCount =
                    machines.stream()
                            .map(machine -> node(machine).maintenance().hashKv(0))
                            .distinct()
                            .count();
            require(hashCount == 1, "protected with different data");
        }
        for (Write write : acknowledged) {
            var range = node(write.machine).state().kv().range(RangeQuery.single(bytes(write.key)));
            require(!range.kvs().isEmpty(), "lost write: " + write);
        }
    }

    private void require(boolean condition, String violation) {
        if (!condition) {
            throw new InvariantViolationError(violation + ":\n" + cluster.describeMembers());
        }
    }

    private boolean areBoth(State state) {
        return machines.stream().allMatch(machine -> machine.isUp() && stateOf(machine) == state);
    }

    private static Node node(Machine machine) {
        return machine.incarnation().node();
    }
}
