package io.quorate.engine.simulator.cluster;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.NodeListener;
import io.quorate.engine.node.runtime.EventLoop;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.runtime.Ticker;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.raft.LostEntriesException;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.simulator.storage.LogImage;
import io.quorate.engine.simulator.trace.InvariantViolationError;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * One run of a member, from its start to its crash: a real {@link Node} whose clocks, ticks and
 * event loops the simulator drives.
 */
final class NodeIncarnation implements NodeListener, Workers {
    private static final long MICRO = 1_000;
    private static final int STARVED_TICK_FACTOR = 8;
    private static final long BURST_INTERVAL_NANOS = 50 * MICRO;
    private static final long EPOCH_SECONDS = 1_700_000_000;

    private final SimulatedCluster cluster;
    private final Machine machine;
    private final int incarnationNumber;
    private final RandomGenerator random;
    private final SimulatedLog log;
    private final SimulatedStore store;
    private final List<LoopRunner> runners = new ArrayList<>();
    private final MetricRegistry metrics = new MetricRegistry();
    private final long startTime;
    private final double clockRate;
    private final Node node;
    private long clockOffset;
    private Instant wallClockBase;
    private long pausedUntil;
    // The duration of the pause that starts at the next ReadIndex round, or 0 for none.
    private long pendingPauseNanos;
    private boolean crashed;
    private long slowUntil;
    private long starvedUntil;
    private long burstsUntil;
    // The first ticker that the node starts. The others run tasks with periods of their own.
    private @Nullable SimulatedTicker raftTicker;

    // The number of snapshots being received. While it is positive, the log may not match the
    // commit index.
    int activeSnapshotInstalls;

    // State of the invariant checker for this incarnation.
    long lastTerm;
    long lastCommitIndex;
    long checkedIndex;
    long lastAppliedIndex;
    long lastLeaderTerm;
    long currentLeaderTerm;
    final TreeSet<Long> membershipChangeIndexes = new TreeSet<>();

    NodeIncarnation(SimulatedCluster cluster, Machine machine, int incarnationNumber) {
        this.cluster = cluster;
        this.machine = machine;
        this.incarnationNumber = incarnationNumber;
        this.random = cluster.random();
        this.startTime = cluster.scheduler().now();
        this.clockRate = 0.95 + random.nextDouble() / 10;
        machine.disk().mount(this);
        this.log = new SimulatedLog(machine.disk(), this, cluster);
        this.store = new SimulatedStore(machine.disk());
        machine.checker().onStart(this);
        this.wallClockBase =
                Instant.ofEpochSecond(EPOCH_SECONDS + random.nextInt(7200)).plusNanos(startTime);
        this.node =
                machine.startNode(
                        log,
                        store,
                        metrics,
                        this,
                        new NodeRuntime(
                                this::nanoTime,
                                this::wallClock,
                                this::startTicker,
                                random,
                                this,
                                cluster.limits));
        this.lastTerm = node.cluster().term();
        checkRecoveredState();
        machine.openWatch(this);
        scheduleReadyLoops();
    }

    /** Checks what the member has recovered from its storage, before any of its loops runs. */
    private void checkRecoveredState() {
        checkStateGauges();
        boolean learner =
                node.state().membership().members().stream()
                        .anyMatch(member -> member.id() == machine.id() && member.learner());
        checkGauges("etcd_server_is_learner", learner ? List.of("") : List.of());
        LogImage image = log.image();
        long uncommittedConfChanges =
                image.entries.stream()
                        .filter(entry -> entry.index() > node.cluster().committedIndex())
                        .filter(entry -> entry.type() != EntryType.NORMAL.ordinal())
                        .count();
        if (uncommittedConfChanges > 1) {
            throw new InvariantViolationError(
                    "stale configuration: %s may campaign %d membership changes behind its log"
                            .formatted(this, uncommittedConfChanges));
        }
    }

    /** Checks that the gauges of members and alarms agree with the state. */
    void checkStateGauges() {
        checkGauges(
                "etcd_network_known_peers",
                node.state().membership().members().stream()
                        .map(member -> "Remote=\"%x\"".formatted(member.id()))
                        .toList());
        checkGauges(
                "etcd_debugging_server_alarms",
                node.state().alarms().stream()
                        .map(alarm -> "server_id=\"%x\"".formatted(alarm.memberId()))
                        .toList());
    }

    /**
     * Checks that the series of a metric family with these labels have the value 1, and that no
     * other series does.
     */
    private void checkGauges(String family, List<String> labels) {
        StringBuilder text = new StringBuilder();
        try {
            metrics.writeText(family, text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        List<String> activeSeries =
                text.toString()
                        .lines()
                        .filter(line -> line.startsWith(family) && line.endsWith(" 1"))
                        .toList();
        boolean consistent =
                activeSeries.size() == labels.size()
                        && labels.stream()
                                .allMatch(label ->
                                        activeSeries.stream()
                                                .anyMatch(line -> line.contains(label)));
        if (!consistent) {
            throw new InvariantViolationError(
                    "stale gauge: %s reports %s for %s, but its state has %s"
                            .formatted(this, activeSeries, family, labels));
        }
    }

    MetricRegistry metrics() {
        return metrics;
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

    /** Returns the member's monotonic clock, which drifts relative to the other members' clocks. */
    long nanoTime() {
        return (long) ((cluster.scheduler().now() - startTime) * clockRate) + clockOffset;
    }

    void jumpClock(long nanos) {
        clockOffset += nanos;
        cluster.recordClockJump(nanos);
    }

    /** Returns the member's wall-clock time. */
    Instant wallClock() {
        return wallClockBase.plusNanos(cluster.scheduler().now() - startTime);
    }

    /** Steps the wall clock. No timeout or TTL may be affected. */
    void stepWallClock(long seconds) {
        wallClockBase = wallClockBase.plusSeconds(seconds);
    }

    boolean isPaused() {
        return cluster.scheduler().now() < pausedUntil;
    }

    /** Pauses the whole member for the given time. Incoming events are delayed. */
    void pause(long nanos) {
        pausedUntil = Math.max(pausedUntil, cluster.scheduler().now() + nanos);
    }

    /** Pauses the member, whose timers then deliver all the ticks that they have missed. */
    void stutter(long nanos) {
        pause(nanos);
        burstsUntil = pausedUntil;
    }

    /**
     * Pauses the member when it next sends ReadIndex heartbeats, so that the responses arrive
     * during the pause.
     */
    void pauseInNextReadRound(long nanos) {
        pendingPauseNanos = nanos;
    }

    /** Called when the member sends a heartbeat for a ReadIndex round. */
    void onReadHeartbeat() {
        if (pendingPauseNanos > 0) {
            cluster.scheduler().schedule(0, new Pause(this, pendingPauseNanos));
            pendingPauseNanos = 0;
        }
    }

    private record Pause(NodeIncarnation incarnation, long nanos) implements EventScheduler.Action {
        @Override
        public void run() {
            incarnation.pause(nanos);
        }

        @Override
        public String toString() {
            return incarnation + ": pauses while heartbeat responses are in flight";
        }
    }

    /**
     * Returns when events from a source resume after the last pause. Each connection keeps its
     * order, but connections resume at different times.
     */
    long resumeTimeFor(long source) {
        long hash = (source ^ pausedUntil) * 0x9e3779b97f4a7c15L;
        return pausedUntil + (source == 0 ? 0 : (hash >>> 40) % cluster.settings().backlogNanos());
    }

    /** Slows the member's loops for the given time, as under CPU contention. */
    void slowDown(long nanos) {
        slowUntil = cluster.scheduler().now() + nanos;
    }

    /** Blocks the loop with this name for the given time, as I/O on a stalled disk would. */
    void blockLoop(String name, long nanos) {
        for (LoopRunner runner : runners) {
            if (runner.name.equals(name)) runner.blockedUntil = cluster.scheduler().now() + nanos;
        }
    }

    /** Starves the member's ticker for the given time. Everything else runs normally. */
    void starveTicks(long nanos) {
        starvedUntil = cluster.scheduler().now() + nanos;
    }

    private Ticker.Handle startTicker(Duration period, Runnable tick) {
        SimulatedTicker ticker =
                new SimulatedTicker(this, (long) (period.toNanos() / clockRate), tick);
        if (raftTicker == null) raftTicker = ticker;
        ticker.scheduleNext();
        return ticker;
    }

    private static final class SimulatedTicker implements EventScheduler.Action, Ticker.Handle {
        private final NodeIncarnation incarnation;
        private final long period;
        private final Runnable tick;
        private long dueAt;
        private boolean closed;

        private SimulatedTicker(NodeIncarnation incarnation, long period, Runnable tick) {
            this.incarnation = incarnation;
            this.period = period;
            this.tick = tick;
        }

        private boolean isRaftTicker() {
            return this == incarnation.raftTicker;
        }

        private void scheduleNext() {
            long now = incarnation.cluster.scheduler().now();
            long delay = now < incarnation.starvedUntil ? STARVED_TICK_FACTOR * period : period;
            dueAt = (dueAt < incarnation.burstsUntil && dueAt > 0 ? dueAt : now) + delay;
            incarnation
                    .cluster
                    .scheduler()
                    .schedule(Math.max(dueAt - now, BURST_INTERVAL_NANOS), incarnation, this);
        }

        @Override
        public void run() {
            if (!closed) {
                tick.run();
                if (!incarnation.hasCrashed()) {
                    incarnation.node().checkInvariants();
                    if (isRaftTicker()) {
                        long leaderId = incarnation.node().cluster().leader();
                        incarnation.machine().peerClient().afterTick(leaderId);
                    }
                }
                scheduleNext();
            }
        }

        @Override
        public void close() {
            closed = true;
        }

        @Override
        public String toString() {
            return incarnation + (isRaftTicker() ? ": tick" : ": timer");
        }
    }

    // ---- event loops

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
        cluster.scheduler().schedule(nanos + randomDelayNanos(), this, new Task(this, name, task));
    }

    /** Schedules an iteration of each loop that has work. */
    void scheduleReadyLoops() {
        for (int i = 0; i < runners.size(); i++) {
            runners.get(i).scheduleIfReady();
        }
    }

    long randomDelayNanos() {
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
        private long blockedUntil;

        private LoopRunner(NodeIncarnation incarnation, String name, EventLoop loop) {
            this.incarnation = incarnation;
            this.name = name;
            this.loop = loop;
            scheduled = true;
            loop.setWakeup(this::onWorkSubmitted);
            incarnation
                    .cluster
                    .scheduler()
                    .schedule(incarnation.randomDelayNanos(), incarnation, this);
        }

        /**
         * Randomly runs the loop inline on the submitting thread, possibly inside an iteration of
         * another loop (ADR 13).
         */
        private void onWorkSubmitted() {
            if (!started
                    || running
                    || terminated
                    || incarnation.crashed
                    || remainingBlockNanos() > 0
                    || incarnation.isPaused()) {
                return;
            }
            int percent = incarnation.cluster.settings().inlineRunPercent();
            if (loop.canRunInline() && incarnation.random.nextInt(100) < percent) {
                runOnce();
                // The iteration may have submitted work to other loops.
                incarnation.scheduleReadyLoops();
            }
        }

        private void scheduleIfReady() {
            if (!scheduled && !terminated && loop.hasWork()) {
                scheduled = true;
                incarnation
                        .cluster
                        .scheduler()
                        .schedule(incarnation.randomDelayNanos(), incarnation, this);
            }
        }

        @Override
        public void run() {
            if (remainingBlockNanos() > 0) {
                incarnation.cluster.scheduler().schedule(remainingBlockNanos(), incarnation, this);
                return;
            }
            scheduled = false;
            if (!terminated) {
                runOnce();
            }
        }

        /** Returns the time for which the loop remains blocked; not positive if it is not. */
        private long remainingBlockNanos() {
            return blockedUntil - incarnation.cluster.scheduler().now();
        }

        private void runOnce() {
            started = true;
            running = true;
            terminated = !loop.runOnce();
            running = false;
            long previousLeaderTerm = incarnation.lastLeaderTerm;
            try {
                incarnation.machine.checker().checkAfterIteration(incarnation);
            } catch (InvariantViolationError violation) {
                throw incarnation.cluster.recordViolation(violation);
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
            return incarnation + ": iteration of " + name;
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

    // ---- termination

    @Override
    public void failed(Throwable cause) {
        if (machine instanceof ManagedMachine managed && managed.mayFindRollback(cause)) {
            executeAfter(0, "exits", () -> managed.host().exitCorrupt(managed));
            return;
        }
        if (cluster.mayDiverge && cause instanceof LostEntriesException) {
            executeAfter(0, "exits", machine::crash);
            return;
        }
        if (machine.hasLostVolume() && String.valueOf(cause).contains("etcdctl member remove")) {
            executeAfter(0, "exits", () -> cluster.nemesis().onWrongVolume(machine));
            return;
        }
        throw cluster.recordViolation(
                new InvariantViolationError(this + " failed unexpectedly: " + cause, cause));
    }

    @Override
    public void removed() {
        machine.onRemoved();
    }

    @Override
    public String toString() {
        return machine.name() + incarnationNumber;
    }
}
