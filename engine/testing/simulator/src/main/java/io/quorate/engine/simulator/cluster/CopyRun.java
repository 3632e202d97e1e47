package io.quorate.engine.simulator.cluster;

import static io.quorate.engine.node.witness.WitnessStatus.State.PROTECTED;
import static io.quorate.engine.simulator.cluster.RegisterWorkload.bytes;
import static io.quorate.engine.simulator.cluster.SimulatedWitness.stateOf;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.node.Node;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.simulator.scenario.SimulationResult;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.model.RangeQuery;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * Runs copies of members at other URLs, and checks what ADR 51 promises: the original cluster keeps
 * its members, its data and its availability.
 */
final class CopyRun {
    private static final long SECOND = 1_000_000_000;

    /** The clusters that are copied. Consecutive seeds cover each, with and without forcing. */
    enum Layout {
        ONE(1, false),
        THREE(3, false),
        FIVE(5, false),
        REPLICAS(3, false),
        PAIR(2, true),
        AUTOMATIC(0, false),
        AUTOMATIC_WITH_WITNESS(0, true);

        /** The size of the initial cluster, or 0 with automatic membership. */
        final int initialMembers;

        final boolean hasWitness;

        Layout(int initialMembers, boolean hasWitness) {
            this.initialMembers = initialMembers;
            this.hasWitness = hasWitness;
        }

        static Layout of(long seed) {
            return values()[Math.floorMod(seed / 2, values().length)];
        }
    }

    private final SimulatedCluster cluster;
    private final RandomGenerator random;
    private final long seed;
    private final Layout layout;
    private final boolean forced;
    private final List<Machine> copies = new ArrayList<>();
    private final List<String> acknowledgedKeys = new ArrayList<>();
    private final List<String> keysOfCopies = new ArrayList<>();
    private List<Machine> originals = List.of();
    private int writeCount;

    CopyRun(SimulatedCluster cluster, long seed) {
        this.cluster = cluster;
        this.random = cluster.random();
        this.seed = seed;
        this.layout = Layout.of(seed);
        this.forced = seed % 2 == 0;
    }

    SimulationResult run() {
        cluster.nemesis().stop();
        cluster.crashInjector().stop();
        cluster.network().startHandshakes();
        form();
        List<Member> members = node(originals.getFirst()).state().membership().members();
        writeFor(random.nextLong(10 * SECOND));
        Machine source = randomOriginal();
        copy(source);
        if (layout == Layout.AUTOMATIC && !forced) {
            // The clone of a cluster keeps dialing the originals of the members that it lacks.
            originals.stream()
                    .filter(other -> other != source && random.nextInt(3) > 0)
                    .forEach(this::copy);
        }
        writeFor(random.nextLong(2 * SECOND));

        // Otherwise, a copy whose original has stopped cannot be told from a member that has moved.
        boolean sourceMayStop = forced || layout.initialMembers == 0;
        if (sourceMayStop && random.nextBoolean()) stop(source);
        copies.forEach(Machine::start);
        for (int round = 0; round < 3; round++) {
            writeFor(5 * SECOND);
            recover();
            Machine victim = round == 0 ? source : randomOriginal();
            if (victim != source || sourceMayStop) stop(victim);
            if (originals.size() > 2 || layout.hasWitness) awaitWrite();
            if (random.nextBoolean()) restartCopy();
        }
        recover();
        originals.forEach(original -> check(original, members));
        require(
                !forced || !cluster.network().hasCopyDialed(),
                "a forced member dials a former peer");
        return new SimulationResult(
                seed,
                cluster.scheduler().eventCount(),
                cluster.scheduler().now(),
                node(source).cluster().committedIndex(),
                acknowledgedKeys.size(),
                writeCount - acknowledgedKeys.size(),
                0,
                0,
                Map.of(),
                cluster.trace().digest());
    }

    private void form() {
        cluster.hasReplicas = layout == Layout.REPLICAS;
        if (layout.initialMembers == 0) cluster.deployment().formWithoutFaults();
        originals = List.copyOf(cluster.machines());
        recover();
        if (!cluster.hasReplicas) return;
        // Membership changes need connections that have lasted for five seconds.
        writeFor(6 * SECOND);
        List<String> urls = List.of(Machine.peerUrl("replica"));
        var replica = new Member(MemberIds.joiningMemberId(urls, 0), "", urls, List.of(), true);
        var added =
                node(requireNonNull(cluster.leader()))
                        .cluster()
                        .reconfigure(new Command.MemberAdd(replica));
        await(added::isDone, "no replica");
        added.join();
        cluster.startJoinerIfAdded("replica", replica.id());
        originals = List.copyOf(cluster.machines());
        recover();
    }

    private void copy(Machine original) {
        var copy = new CopyMachine(cluster, original, "copy-of-" + original.name());
        copy.forceNewCluster = forced;
        copy.replica = original.replica && !forced;
        copies.add(copy);
    }

    private void restartCopy() {
        Machine copy = copies.get(random.nextInt(copies.size()));
        copy.crash();
        copy.forceNewCluster = false;
        copy.start();
    }

    private void stop(Machine machine) {
        cluster.scheduler().note("---- stopping " + machine);
        if (machine instanceof ManagedMachine managed) managed.host().crash();
        else machine.crash();
    }

    /** Starts the originals, and waits until they can tolerate a failure again. */
    private void recover() {
        for (Machine machine : originals) {
            if (machine instanceof ManagedMachine managed) managed.host().start();
            else if (!machine.isUp()) machine.start();
        }
        await(() -> originals.stream().allMatch(this::isHealthy), "no recovery");
        writeFor(2 * SECOND);
    }

    private boolean isHealthy(Machine machine) {
        return machine.isUp()
                && node(machine).ready().isDone()
                && (!layout.hasWitness || originals.size() != 2 || stateOf(machine) == PROTECTED);
    }

    private void awaitWrite() {
        if (cluster.runningMachines().isEmpty()) return;
        int before = acknowledgedKeys.size();
        await(() -> acknowledgedKeys.size() > before + 2, "no writes beside a copy");
    }

    private void writeFor(long nanos) {
        long end = cluster.scheduler().now() + nanos;
        while (cluster.scheduler().now() < end) step();
    }

    private void await(BooleanSupplier condition, String violation) {
        long deadline = cluster.scheduler().now() + 30 * SECOND;
        while (!condition.getAsBoolean()) {
            require(cluster.scheduler().now() < deadline, violation);
            step();
        }
    }

    private void step() {
        NodeIncarnation member = cluster.randomIncarnation();
        if (member != null) {
            String key = "key-" + writeCount++;
            put(member.machine(), key).thenRun(() -> acknowledgedKeys.add(key));
        }
        for (Machine copy : copies.stream().filter(Machine::isUp).toList()) {
            // As automatic membership does among the processes that share a secret.
            copies.forEach(peer ->
                    node(copy).participation().locate(peer.id(), Machine.peerUrl(peer.name())));
            keysOfCopies.add("staging-" + keysOfCopies.size());
            var _ = put(copy, keysOfCopies.getLast());
        }
        cluster.runFor(random.nextLong(SECOND));
        for (Machine original : originals) {
            require(!original.isRetired(), "stopped by a copy: " + original + " exits as removed");
        }
    }

    private static CompletableFuture<?> put(Machine machine, String key) {
        var result = node(machine).kv().propose(RegisterWorkload.putCommand(bytes(key), "value"));
        machine.incarnation().scheduleReadyLoops();
        return result;
    }

    private void check(Machine original, List<Member> members) {
        cluster.runFor(SECOND);
        require(
                node(original).state().membership().members().equals(members),
                "members changed by a copy");
        acknowledgedKeys.forEach(key -> require(has(original, key), "lost write: " + key));
        keysOfCopies.forEach(key -> require(!has(original, key), "write of a copy: " + key));
    }

    private static boolean has(Machine machine, String key) {
        return !node(machine).state().kv().range(RangeQuery.single(bytes(key))).kvs().isEmpty();
    }

    private Machine randomOriginal() {
        return originals.get(random.nextInt(originals.size()));
    }

    private void require(boolean condition, String violation) {
        if (!condition) {
            throw new InvariantViolationError(
                    "%s, in layout %s:%n%s"
                            .formatted(violation, layout, cluster.describeMembers()));
        }
    }

    private static Node node(Machine machine) {
        return machine.incarnation().node();
    }
}
