package io.quorate.engine.backup.capture;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.spi.backup.Listing;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/** A member of a {@link SimulatedCluster}, which starts at its first tick. */
final class SimulatedMember implements BackupSource {
    private static final int OBJECT_BYTES = 512;
    private static final int SNAPSHOT_BYTES = 3 * OBJECT_BYTES;
    private static final int CHECKPOINT_ENTRIES = 20;
    private static final long TICKS_PER_STEP = Uploader.STEP_INTERVAL.dividedBy(Simulation.TICK);

    MapStore store;
    boolean hasBackup = true;
    boolean encrypted;
    boolean down;

    /** Whether the member is cut off from its peers. It keeps its idea of who leads. */
    boolean partitioned;

    boolean rejectsPuts;
    boolean cannotReachStore;
    long catchUpEntries = 0;
    long maxLogEntries = Long.MAX_VALUE;

    private final Simulation simulation;
    private final SimulatedCluster cluster;
    private final long id;
    private long applied;
    private long base;
    private long checkpoint;
    private long knownLeader;
    private Run run;

    /** One run of the member's process. */
    private final class Run extends MapStore {
        final ApplyTimes times = new ApplyTimes(simulation::now);
        final MetricRegistry metrics = new MetricRegistry();
        final BackupStatus status = new BackupStatus(times, simulation::now, metrics);
        final Uploader uploader;
        long ticks = simulation.random.nextLong(TICKS_PER_STEP);
        boolean stepping;

        Run() {
            super(store.objects);
            Optional<BackupDecorator> decorator =
                    encrypted ? Optional.of(new MaskingDecorator()) : Optional.empty();
            uploader =
                    new Uploader(
                            SimulatedMember.this,
                            times,
                            this,
                            decorator,
                            simulation.policy,
                            OBJECT_BYTES,
                            simulation.context(),
                            status);
        }

        /** A put can fail before or after it takes effect. */
        @Override
        public void put(String name, byte[] content) throws IOException {
            request();
            if (rejectsPuts) throw new IOException("no space left");
            super.put(name, content);
            request();
        }

        @Override
        public Listing list(String directory) throws IOException {
            Listing listing = super.list(directory);
            simulation.run(Duration.between(simulation.now(), simulation.listingsBlockedUntil));
            request();
            return listing;
        }

        @Override
        public void delete(String name) throws IOException {
            request();
            super.delete(name);
        }

        private void request() throws IOException {
            simulation.maybeDelay();
            if (run != this
                    || simulation.outage
                    || cannotReachStore
                    || simulation.chance(simulation.failureProbability)) {
                throw new IOException("injected failure");
            }
        }
    }

    SimulatedMember(Simulation simulation, SimulatedCluster cluster, long id) {
        this.simulation = simulation;
        this.cluster = cluster;
        this.id = id;
        this.store = simulation.store;
    }

    void tick() {
        if (down) return;
        if (run == null) {
            run = new Run();
            apply(applied);
            // A starting member publishes its attributes.
            if (!partitioned) cluster.write();
        }
        if (!partitioned) {
            knownLeader = cluster.leader;
            if (knownLeader == id || simulation.chance(0.7)) apply(cluster.lastIndex());
        }
        compact();
        Run current = run;
        if (hasBackup && !current.stepping && current.ticks++ % TICKS_PER_STEP == 0) {
            current.stepping = true;
            current.uploader.step();
            current.stepping = false;
        }
    }

    private void apply(long index) {
        applied = index;
        run.times.record(index, cluster.state(index).revision());
    }

    private void compact() {
        if (applied < checkpoint + CHECKPOINT_ENTRIES) return;
        checkpoint = applied;
        boolean retains = hasBackup && applied - base <= maxLogEntries;
        long index =
                retains
                        ? Math.min(applied - catchUpEntries, run.status.firstNeededIndex() - 1)
                        : applied;
        base = Math.max(base, index);
    }

    /** Catches up by receiving a snapshot, which empties the log. */
    void installSnapshot() {
        if (run == null) return;
        apply(cluster.lastIndex());
        base = applied;
    }

    /** Ends the process. It starts again at the next tick unless it is {@link #down}. */
    void kill() {
        run = null;
    }

    void stopGracefully() {
        run.uploader.finish();
        kill();
        down = true;
    }

    boolean isBackedUp() {
        return run != null
                && applied == cluster.lastIndex()
                && run.status.lag().isZero()
                && metric("last_revision") == cluster.state().revision();
    }

    boolean isUploading() {
        return run != null && run.status.isUploading();
    }

    double metric(String suffix) {
        var text = new StringBuilder();
        try {
            run.metrics.writeText("quorate_backup_" + suffix, text);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        return Double.parseDouble(text.substring(text.lastIndexOf(" ")));
    }

    @Override
    public long clusterId() {
        return 0xc1;
    }

    @Override
    public long memberId() {
        return id;
    }

    @Override
    public long leader() {
        return knownLeader;
    }

    @Override
    public boolean catchUp() {
        if (partitioned || run == null) return false;
        apply(cluster.lastIndex());
        return true;
    }

    @Override
    public List<LogEntry> read(long first, long last, long maxBytes) {
        if (first <= base || last > applied) return List.of();
        return LongStream.rangeClosed(first, last).mapToObj(cluster::entry).toList();
    }

    @Override
    public long stateBytes() {
        return SNAPSHOT_BYTES;
    }

    @Override
    public Snapshot openSnapshot() {
        simulation.openSnapshots++;
        var position = new LogPosition(applied, cluster.entry(applied).term());
        SimulatedCluster.State state = cluster.state(applied);
        return new Snapshot() {
            @Override
            public LogPosition position() {
                return position;
            }

            @Override
            public long revision() {
                return state.revision();
            }

            @Override
            public void writeTo(OutputStream out) throws IOException {
                out.write(
                        ByteBuffer.allocate(SNAPSHOT_BYTES)
                                .putLong(state.revision())
                                .putLong(state.hash())
                                .array());
            }

            @Override
            public void close() {
                simulation.openSnapshots--;
            }
        };
    }
}
