package io.quorate.engine.simulator.cluster;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.node.Node;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreHash;
import io.quorate.engine.v2store.V2StoreReader;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** Clients that make random changes to v2 keys, some with a TTL. */
final class V2Workload {
    private static final int MAX_TTL_SECONDS = 20;

    private final SimulatedCluster cluster;
    private final RandomGenerator random;
    private boolean stopped;

    V2Workload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.random = cluster.random();
    }

    void start() {
        scheduleNext();
    }

    void stop() {
        stopped = true;
    }

    private void scheduleNext() {
        long meanDelay = cluster.settings().thinkTimeNanos() * 4;
        cluster.scheduler().schedule(1 + random.nextLong(2 * meanDelay), new NextAction(this));
    }

    private record NextAction(V2Workload workload) implements EventScheduler.Action {
        @Override
        public void run() {
            workload.proposeRandomCommand();
        }

        @Override
        public String toString() {
            return "v2 workload: next action";
        }
    }

    private void proposeRandomCommand() {
        if (stopped) {
            return;
        }
        NodeIncarnation incarnation = cluster.randomIncarnation();
        if (incarnation != null) {
            cluster.scheduler()
                    .schedule(
                            0,
                            incarnation,
                            new ProposeCommand(incarnation, randomCommand(incarnation)));
        }
        scheduleNext();
    }

    private record ProposeCommand(NodeIncarnation incarnation, V2Command command)
            implements EventScheduler.Action {
        @Override
        public void run() {
            Node node = incarnation.node();
            node.kv().propose(new Command.V2Write(command), node.state().auth().root());
        }

        @Override
        public String toString() {
            return "v2 workload at %s: %s".formatted(incarnation, command);
        }
    }

    private V2Command randomCommand(NodeIncarnation incarnation) {
        long now = TimeUnit.MILLISECONDS.toNanos(incarnation.wallClock().toEpochMilli());
        long ttl = TimeUnit.SECONDS.toNanos(1 + random.nextInt(MAX_TTL_SECONDS));
        long expires = random.nextInt(4) == 0 ? now + ttl : 0;
        String path = V2Store.KEYS_ROOT + "/" + random.nextInt(3);
        path += random.nextBoolean() ? "/" + random.nextInt(3) : "";
        String value = "v" + random.nextInt(3);
        var precondition = new V2Command.Precondition("v" + random.nextInt(3), 0);
        return switch (random.nextInt(8)) {
            case 0 -> new V2Command.Create(path, value, false, true, expires, now);
            case 1 -> new V2Command.Set(path, "", true, expires, false, now);
            case 2 -> new V2Command.Update(path, "", expires, true, now);
            case 3 -> new V2Command.CompareAndSwap(path, precondition, value, expires, false, now);
            case 4 -> new V2Command.Delete(path, true, random.nextBoolean(), now);
            default -> new V2Command.Set(path, value, false, expires, false, now);
        };
    }

    /**
     * Checks that the members have equal hashes at equal store indexes. Their latest indexes may
     * differ, because keys keep expiring.
     */
    void checkHashesMatch(Node leader) {
        V2StoreReader store = leader.state().v2Store();
        for (Member member : leader.state().membership().members()) {
            V2StoreHash hash =
                    requireNonNull(cluster.findMachine(member.id()))
                            .incarnation()
                            .node()
                            .state()
                            .v2Store()
                            .hash();
            OptionalLong leaderHash = store.hash(hash.index());
            if (leaderHash.isPresent() && leaderHash.getAsLong() != hash.hash()) {
                throw new InvariantViolationError(
                        "v2 stores differ at the end: " + hash + ", " + leaderHash);
            }
        }
    }
}
