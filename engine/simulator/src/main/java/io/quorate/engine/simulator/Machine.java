package io.quorate.engine.simulator;

import io.quorate.engine.metrics.MetricRegistry;
import io.quorate.engine.node.ClusterSettings;
import io.quorate.engine.node.FirstStart;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.NodeConfig;
import io.quorate.engine.node.NodeListener;
import io.quorate.engine.node.NodeRuntime;
import io.quorate.engine.node.RunningCluster;
import io.quorate.engine.state.Member;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The place of one member: its name, its disk, and the life that it leads, if any. */
final class Machine {
    private final World world;
    private final String name;
    private final Disk disk;
    private final Optional<RunningCluster> join;
    private final long id;
    private int lives;
    private Life life;
    private boolean retired;

    /** Revision that its watch has come to; the first one has no events. */
    long watched = 1;

    Machine(World world, String name, long id, Optional<RunningCluster> join) {
        this.world = world;
        this.name = name;
        this.id = id;
        this.join = join;
        this.disk =
                new Disk(
                        world.timeline(),
                        world.random(),
                        name,
                        world.platters().platter(name, world.random()),
                        world.settings().commitsPerFlush());
    }

    static String url(String name) {
        return "http://" + name + ":2380";
    }

    String name() {
        return name;
    }

    /** Id of the member. */
    long id() {
        return id;
    }

    Disk disk() {
        return disk;
    }

    /** The present life; null while the machine is down. */
    Life life() {
        return life;
    }

    boolean isUp() {
        return life != null;
    }

    /** Whether its member was removed for good. */
    boolean isRetired() {
        return retired;
    }

    /** Whether the member was added to a running cluster. */
    boolean isJoiner() {
        return join.isPresent();
    }

    void start() {
        if (lives == 0 && world.settings().crashPointPercent() > 0) {
            world.nemesis().hinderFirstStart(this);
        }
        life = new Life(world, this, ++lives);
        world.network().born(life);
        world.crashes().started(life);
    }

    /**
     * Starts the replica as the server does: only a first start uses the initial cluster, and it
     * runs the checks of {@link FirstStart}.
     */
    Node startNode(
            RaftLog log,
            StateStore store,
            MetricRegistry metrics,
            NodeListener listener,
            NodeRuntime runtime) {
        Settings settings = world.settings();
        List<String> urls = List.of(url(name));
        boolean first = FirstStart.isPending(log, store.applied());
        NodeConfig config =
                new NodeConfig(
                        name,
                        List.of("http://client-of-" + name + ":2379"),
                        urls,
                        first ? settings.founders() : Map.of(name, urls),
                        "simulation",
                        settings.snapshotCount(),
                        settings.catchUpEntries(),
                        NodeConfig.DEFAULT_LOG_BYTES_MAX,
                        NodeConfig.DEFAULT_TICK,
                        NodeConfig.DEFAULT_ELECTION_TICKS,
                        NodeConfig.DEFAULT_MAX_REQUEST_BYTES,
                        settings.preVote(),
                        false);
        var cluster =
                new ClusterSettings(
                        Optional.of(world.network()::open),
                        settings.strict(),
                        2,
                        first ? checkFirstStart(log, urls) : Optional.empty(),
                        false,
                        true);
        return Node.start(config, cluster, log, store, metrics, listener, runtime);
    }

    private Optional<RunningCluster> checkFirstStart(RaftLog log, List<String> urls) {
        var checks = new FirstStart(Optional.ofNullable(log.identity()), this::probe);
        if (join.isEmpty()) {
            checks.requireNotBootstrapped(id);
            return Optional.empty();
        }
        // The command line lists the members at the time of the first start, and never changes.
        var configured = join.get().members().stream().map(Member::peerUrls).toList();
        return Optional.of(checks.clusterToJoin(urls, configured, List::equals));
    }

    /** Returns the member list of the first peer that has one, however far that peer lags. */
    private Optional<RunningCluster> probe() {
        if (lives == 1 && join.isPresent()) return join;
        return world.machines().stream()
                .filter(Machine::isUp)
                .map(peer -> peer.life.node())
                .map(node -> new RunningCluster(node.clusterId(), node.state().members()))
                .filter(cluster -> !cluster.members().isEmpty())
                .findFirst();
    }

    /** The power fails, if it was on. */
    void crash() {
        if (life == null) {
            return;
        }
        Life dead = life;
        life = null;
        dead.end();
        disk.crash();
        world.network().died(dead);
        world.clients().died(dead);
    }

    void retire() {
        crash();
        retired = true;
    }

    @Override
    public String toString() {
        return name;
    }
}
