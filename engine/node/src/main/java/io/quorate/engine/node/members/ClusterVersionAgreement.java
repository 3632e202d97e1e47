package io.quorate.engine.node.members;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.text.LogFields;
import io.quorate.engine.node.Version;
import io.quorate.engine.node.loops.NextTick;
import io.quorate.engine.state.Command;
import io.quorate.engine.state.DowngradeInfo;
import io.quorate.engine.state.Generation;
import io.quorate.engine.state.Result;
import io.quorate.engine.state.StateMachine;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * What a leader does for the cluster version (CS-05, MA-20): sets that of a new cluster, raises
 * that of an upgraded one, and lowers that of one to be downgraded.
 *
 * <p>Among etcd a new cluster gets the version of its oldest member, and no version from 3.5 on is
 * raised: etcd joins no cluster of a later version than its own, and the way back is to stay open.
 */
public final class ClusterVersionAgreement {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    /** What etcd sets while it does not know all members. */
    private static final String PROVISIONAL = "3.0.0";

    private final StateMachine state;
    private final BooleanSupplier leading;
    private final BooleanSupplier stopped;
    private final Function<Command, CompletableFuture<Result>> proposer;
    private final Supplier<CompletableFuture<Optional<String>>> lowest;
    private final AtomicBoolean asking = new AtomicBoolean();
    private final NextTick retry = new NextTick(this::seek);

    /**
     * @param lowest asks for {@link MemberVersions#lowest}, among etcd only
     */
    public ClusterVersionAgreement(
            StateMachine state,
            BooleanSupplier leading,
            BooleanSupplier stopped,
            Function<Command, CompletableFuture<Result>> proposer,
            Supplier<CompletableFuture<Optional<String>>> lowest) {
        this.state = state;
        this.leading = leading;
        this.stopped = stopped;
        this.proposer = proposer;
        this.lowest = lowest;
    }

    /**
     * Proposes a version if there is one to propose; with each tick until it is there. Any thread.
     */
    public void seek() {
        DowngradeInfo downgrade = state.downgrade();
        if (downgrade.enabled()) propose(downgrade.targetVersion(), true);
        else if (!state.rules().amongEtcd()) propose(Version.CLUSTER, false);
        else if (state.generation() == Generation.EARLIER && leading.getAsBoolean()) ask();
    }

    private void ask() {
        if (!asking.compareAndSet(false, true)) return;
        lowest.get()
                .whenComplete((version, thrown) -> {
                    asking.set(false);
                    if (thrown == null) propose(version.orElse(PROVISIONAL), false);
                    if (thrown != null || version.isEmpty()) retry.again();
                });
    }

    private void propose(String wanted, boolean mayLower) {
        String current = state.clusterVersion().orElse("");
        boolean lower = mayLower && Version.isBelow(wanted, current);
        if (!leading.getAsBoolean() || !(lower || Version.isBelow(current, wanted))) {
            return;
        }
        String to = Version.majorMinor(wanted);
        if (current.isEmpty()) {
            LOG.log(
                    INFO,
                    "setting up initial cluster version using v3 API",
                    LogFields.of("cluster-version", to));
        } else {
            LOG.log(
                    INFO,
                    "updating cluster version using v3 API",
                    LogFields.of("from", Version.majorMinor(current), "to", to));
        }
        proposer.apply(new Command.ClusterVersion(wanted))
                .whenComplete((result, thrown) -> {
                    if (thrown == null) {
                        LOG.log(
                                INFO,
                                "cluster version is updated",
                                LogFields.of("cluster-version", to));
                    } else if (!stopped.getAsBoolean()) {
                        retry.again();
                    }
                });
    }

    /** A tick of raft's clock. */
    public void tick() {
        retry.tick();
    }
}
