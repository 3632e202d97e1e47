package io.quorate.engine.simulator.cluster;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.NodeListener;
import io.quorate.engine.node.runtime.EventLoop;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.runtime.Ticker;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.simulator.storage.LogImage;
import io.quorate.engine.simulator.trace.InvariantViolationError;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * One life of a member, from its start to its crash: the real replica, whose clock, ticks and loops
 * the simulation moves.
 */
final class NodeIncarnation implements NodeListener, Workers {
    private static final long MICRO = 1_000;
    private static final int STARVED_TICK_FACTOR = 8;
    private static final long EPOCH_SECONDS = 1_700_000_000;

    private final SimulatedCluster cluster;
    private final Machine machine;
    private final int number;
    private final RandomGenerator random;
    private final SimulatedLog log;
    private final SimulatedStore store;
    private final List<LoopRunner> runners = new ArrayList<>();
    private final MetricRegistry metrics = new MetricRegistry();
    private final long startTime;
    private final double clockRate;
    private final Node node;
    private long clockOffset;
    private Instant wall;
    private long pausedUntil;
    // 0 for not at all.
    private long pauseAtNextReadRound;
    private boolean crashed;
    private long slowUntil;
    private long starvedUntil;

    // Snapshots on their way into it. Meanwhile its log is not what it has committed.
    int snapshotInstalls;

    // What the judge knows of this life.
    long term;
    long commit;
    long checkedIndex;
    long applied;
    long lastLeaderTerm;
    long currentLeaderTerm;
    final TreeSet<Long> membershipChanges = new TreeSet<>();

    NodeIncarnation(SimulatedCluster cluster, Machine machine, int number) {
        this.cluster = cluster;
        this.machine = machine;
        this.number = number;
        this.random = cluster.random();
        this.startTime = cluster.scheduler().now();
        this.clockRate = 0.95 + random.nextDouble() / 10;
        machine.disk().mount(this);
        this.log = new SimulatedLog(machine.disk(), this, cluster);
        this.store = new SimulatedStore(machine.disk());
        cluster.checker().onStart(this);
        this.wall =
                Instant.ofEpochSecond(EPOCH_SECONDS + random.nextInt(7200)).plusNanos(startTime);
        this.node =
                machine.startNode(
                        log,
                        store,
                        metrics,
                        this,
                        new NodeRuntime(this::nanoTime, this::wallClock, this::tick, random, this));
        this.term = node.term();
        checkStart();
        cluster.watches().open(this);
        wake();
    }

    /** Checks what the replica has derived from its storage, before it takes a turn. */
    private void checkStart() {
        checkStateGauges();
        boolean learner =
                node.state().members().stream()
                        .anyMatch(member -> member.id() == machine.id() && member.learner());
        checkGauges("etcd_server_is_learner", learner ? List.of("") : List.of());
        LogImage image = log.image();
        long unknown =
                image.entries.stream()
                        .filter(entry -> entry.index() > node.committedIndex())
                        .filter(entry -> entry.type() != EntryType.NORMAL.ordinal())
                        .count();
        if (unknown > 1) {
            throw new InvariantViolationError(
                    "stale configuration: %s may campaign %d membership changes behind its log"
                            .formatted(this, unknown));
        }
    }

    /** Checks that the gauges of members and alarms agree with the state. */
    void checkStateGauges() {
        checkGauges(
                "etcd_network_known_peers",
                node.state().members().stream()
                        .map(member -> "Remote=\"%x\"".formatted(member.id()))
                        .toList());
        checkGauges(
                "etcd_debugging_server_alarms",
                node.state().alarms().stream()
                        .map(alarm -> "server_id=\"%x\"".formatted(alarm.memberId()))
                        .toList());
    }

    /** Checks that exactly the series of a family that have these labels are 1. */
    private void checkGauges(String family, List<String> labels) {
        StringBuilder text = new StringBuilder();
        try {
            metrics.writeText(family, text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        List<String> active =
                text.toString()
                        .lines()
                        .filter(line -> line.startsWith(family) && line.endsWith(" 1"))
                        .toList();
        boolean consistent =
                active.size() == labels.size()
                        && labels.stream()
                                .allMatch(label ->
                                        active.stream().anyMatch(line -> line.contains(label)));
        if (!consistent) {
            throw new InvariantViolationError(
                    "stale gauge: %s reports %s for %s, but its state has %s"
                            .formatted(this, active, family, labels));
        }
    }

    Node node() {
        return node;
    }

    SimulatedLog log() {
        return log;
    }

    SimulatedStore store() {
        return store;
    }

    Machine machine() {
        return machine;
    }

    boolean hasCrashed() {
        return crashed;
    }

    void markCrashed() {
        crashed = true;
    }

    // ---- time

    /** The member's own monotonic clock, which does not run as others do. */
    long nanoTime() {
        return (long) ((cluster.scheduler().now() - startTime) * clockRate) + clockOffset;
    }

    void jumpClock(long nanos) {
        clockOffset += nanos;
        cluster.clockJumped(nanos);
    }

    /** What this member takes for the time. */
    Instant wallClock() {
        return wall.plusNanos(cluster.scheduler().now() - startTime);
    }

    /** Somebody sets the time of day; nothing that lasts may notice. */
    void stepWallClock(long seconds) {
        wall = wall.plusSeconds(seconds);
    }

    boolean isPaused() {
        return cluster.scheduler().now() < pausedUntil;
    }

    /** Nothing of the member runs before then; what comes meanwhile waits. */
    void pause(long nanos) {
        pausedUntil = Math.max(pausedUntil, cluster.scheduler().now() + nanos);
    }

    /** Pauses when it has asked the others for its next reads: their answers find it paused. */
    void pauseInNextReadRound(long nanos) {
        pauseAtNextReadRound = nanos;
    }

    /** It asks another member whether it still leads. */
    void onReadHeartbeat() {
        if (pauseAtNextReadRound > 0) {
            cluster.scheduler().schedule(0, new Pause(this, pauseAtNextReadRound));
            pauseAtNextReadRound = 0;
        }
    }

    private record Pause(NodeIncarnation incarnation, long nanos) implements EventScheduler.Action {
        @Override
        public void run() {
            incarnation.pause(nanos);
        }

        @Override
        public String toString() {
            return incarnation + ": pauses while answers are on their way";
        }
    }

    /**
     * When the last pause is over for what comes from there. What came over one connection stays in
     * order, with what comes later too; one connection is read sooner than another.
     */
    long resumeTimeFor(long source) {
        long mixed = (source ^ pausedUntil) * 0x9e3779b97f4a7c15L;
        return pausedUntil + (source == 0 ? 0 : (mixed >>> 40) % cluster.settings().backlogNanos());
    }

    /** Its loops get less of the processor for a while. */
    void slowDown(long nanos) {
        slowUntil = cluster.scheduler().now() + nanos;
    }

    /** Its timer hardly gets the processor for a while; all else goes on. */
    void starveTicks(long nanos) {
        starvedUntil = cluster.scheduler().now() + nanos;
    }

    private Ticker.Handle tick(Duration period, Runnable tick) {
        SimulatedTicker ticker =
                new SimulatedTicker(this, (long) (period.toNanos() / clockRate), tick);
        ticker.scheduleNext();
        return ticker;
    }

    private static final class SimulatedTicker implements EventScheduler.Action, Ticker.Handle {
        private final NodeIncarnation incarnation;
        private final long period;
        private final Runnable tick;
        private boolean closed;

        private SimulatedTicker(NodeIncarnation incarnation, long period, Runnable tick) {
            this.incarnation = incarnation;
            this.period = period;
            this.tick = tick;
        }

        private void scheduleNext() {
            boolean starved = incarnation.cluster.scheduler().now() < incarnation.starvedUntil;
            incarnation
                    .cluster
                    .scheduler()
                    .schedule(starved ? STARVED_TICK_FACTOR * period : period, incarnation, this);
        }

        @Override
        public void run() {
            if (!closed) {
                tick.run();
                scheduleNext();
            }
        }

        @Override
        public void close() {
            closed = true;
        }

        @Override
        public String toString() {
            return incarnation + ": tick";
        }
    }

    // ---- work

    @Override
    public Worker start(String name, EventLoop loop) {
        LoopRunner runner = new LoopRunner(this, name.substring(0, name.indexOf('-')), loop);
        runners.add(runner);
        return runner;
    }

    @Override
    public void execute(String name, Runnable task) {
        executeAfter(0, name, task);
    }

    @Override
    public void executeAfter(long nanos, String name, Runnable task) {
        cluster.scheduler().schedule(nanos + delay(), this, new Task(this, name, task));
    }

    /** Plans a turn of each loop that has something to do. */
    void wake() {
        for (int i = 0; i < runners.size(); i++) {
            runners.get(i).wake();
        }
    }

    long delay() {
        boolean slow = cluster.scheduler().now() < slowUntil;
        return 5 * MICRO + random.nextLong(slow ? 100_000 * MICRO : 60 * MICRO);
    }

    private static final class LoopRunner implements EventScheduler.Action, Worker {
        private final NodeIncarnation incarnation;
        private final String name;
        private final EventLoop loop;
        private boolean scheduled;
        private boolean started;
        private boolean running;
        private boolean terminated;

        private LoopRunner(NodeIncarnation incarnation, String name, EventLoop loop) {
            this.incarnation = incarnation;
            this.name = name;
            this.loop = loop;
            scheduled = true;
            loop.setWakeup(this::onWorkSubmitted);
            incarnation.cluster.scheduler().schedule(incarnation.delay(), incarnation, this);
        }

        /**
         * A thread brought work, perhaps from inside a turn of another loop: it may take the turn
         * itself (ADR 13).
         */
        private void onWorkSubmitted() {
            if (!started
                    || running
                    || terminated
                    || incarnation.crashed
                    || incarnation.isPaused()) {
                return;
            }
            int percent = incarnation.cluster.settings().inlineRunPercent();
            if (loop.canRunInline() && incarnation.random.nextInt(100) < percent) {
                runOnce();
                // What came up for the others meanwhile.
                incarnation.wake();
            }
        }

        private void wake() {
            if (!scheduled && !terminated && loop.hasWork()) {
                scheduled = true;
                incarnation.cluster.scheduler().schedule(incarnation.delay(), incarnation, this);
            }
        }

        @Override
        public void run() {
            scheduled = false;
            if (!terminated) {
                runOnce();
            }
        }

        private void runOnce() {
            started = true;
            running = true;
            terminated = !loop.runOnce();
            running = false;
            long previousLeaderTerm = incarnation.lastLeaderTerm;
            try {
                incarnation.cluster.checker().observe(incarnation);
            } catch (InvariantViolationError violation) {
                throw incarnation.cluster.report(violation);
            }
            if (incarnation.lastLeaderTerm != previousLeaderTerm) {
                incarnation.cluster.nemesis().onElected(incarnation.machine);
            }
        }

        @Override
        public void join() {
            while (!terminated && !running) {
                terminated = !loop.runOnce();
            }
        }

        @Override
        public String toString() {
            return incarnation + ": turn of " + name;
        }
    }

    private record Task(NodeIncarnation incarnation, String name, Runnable task)
            implements EventScheduler.Action {
        @Override
        public void run() {
            task.run();
        }

        @Override
        public String toString() {
            return incarnation + ": " + name;
        }
    }

    // ---- the end

    @Override
    public void failed(Throwable cause) {
        throw cluster.report(
                new InvariantViolationError(this + " failed by itself: " + cause, cause));
    }

    @Override
    public void removed() {
        cluster.retire(machine);
    }

    @Override
    public String toString() {
        return machine.name() + number;
    }
}
