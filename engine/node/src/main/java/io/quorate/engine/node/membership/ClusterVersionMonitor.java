package io.quorate.engine.node.membership;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.runtime.TickRetry;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.compat.EtcdReleaseLine;
import io.quorate.engine.state.model.DowngradeInfo;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Maintains the cluster version on the leader: sets it in a new cluster, raises it after an
 * upgrade, and lowers it for a downgrade. The cluster protocol version is changed by the same
 * entries.
 *
 * <p>In a cluster with etcd members, the initial version is that of the oldest member, and a
 * version of 3.5 or later is never raised. etcd does not join a cluster with a newer version than
 * its own, and a rollback must remain possible.
 */
public final class ClusterVersionMonitor {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** The version that etcd sets while the version of some member is unknown. */
    private static final String PROVISIONAL_VERSION = "3.0.0";

    private final StateReader state;
    private final BooleanSupplier isLeader;
    private final BooleanSupplier isStopping;
    private final Function<Command, CompletableFuture<Result>> proposer;
    private final Supplier<CompletableFuture<Optional<String>>> lowestPeerVersion;
    private final Supplier<OptionalInt> nextProtocolVersion;
    private final AtomicBoolean queryInFlight = new AtomicBoolean();
    private final AtomicBoolean protocolChangeInFlight = new AtomicBoolean();
    private final TickRetry retry = new TickRetry(this::updateIfNeeded);

    /**
     * Creates a monitor.
     *
     * @param isLeader whether this member is the leader and has applied all entries of earlier
     *     terms
     * @param nextProtocolVersion supplies the protocol version to change to, if any
     * @param lowestPeerVersion queries {@link PeerVersionClient#fetchLowestVersion}; used only in a
     *     cluster with etcd members
     */
    public ClusterVersionMonitor(
            StateReader state,
            BooleanSupplier isLeader,
            BooleanSupplier isStopping,
            Function<Command, CompletableFuture<Result>> proposer,
            Supplier<OptionalInt> nextProtocolVersion,
            Supplier<CompletableFuture<Optional<String>>> lowestPeerVersion) {
        this.state = state;
        this.isLeader = isLeader;
        this.isStopping = isStopping;
        this.proposer = proposer;
        this.nextProtocolVersion = nextProtocolVersion;
        this.lowestPeerVersion = lowestPeerVersion;
    }

    /**
     * Proposes a new cluster version if one is needed, and retries at each tick until it is set.
     * Thread-safe.
     */
    public void updateIfNeeded() {
        if (changeProtocolIfNeeded()) return;
        DowngradeInfo downgrade = state.membership().downgrade();
        if (downgrade.enabled()) proposeVersionIfNeeded(downgrade.targetVersion(), true);
        else if (!state.protocol().isEtcdCompatible()) {
            proposeVersionIfNeeded(ServerVersion.CLUSTER, false);
        } else if (state.membership().etcdReleaseLine() == EtcdReleaseLine.EARLIER
                && isLeader.getAsBoolean()) {
            proposeLowestPeerVersion();
        }
    }

    /** Returns whether a change of the protocol version is in flight. */
    private boolean changeProtocolIfNeeded() {
        OptionalInt protocolVersion =
                isLeader.getAsBoolean() ? nextProtocolVersion.get() : OptionalInt.empty();
        if (protocolVersion.isEmpty()) return false;
        if (protocolChangeInFlight.compareAndSet(false, true)) {
            String version = clusterVersionAt(protocolVersion.getAsInt());
            String current = state.membership().clusterVersion().orElse("");
            boolean changesVersion = !version.equals(current);
            if (changesVersion) logProposal(current, version);
            var _ =
                    proposer.apply(new Command.ClusterVersion(version, protocolVersion))
                            .whenComplete((result, thrown) -> {
                                protocolChangeInFlight.set(false);
                                if (thrown == null && changesVersion) logUpdated(version);
                                retry.schedule();
                            });
        }
        return true;
    }

    /** Returns the cluster version to set together with a protocol version. */
    private String clusterVersionAt(int protocolVersion) {
        if (state.membership().downgrade().enabled()) {
            return state.membership().downgrade().targetVersion();
        }
        return protocolVersion == ClusterProtocol.ETCD
                ? state.protocol().etcdClusterVersion().orElse(ServerVersion.CLUSTER)
                : ServerVersion.CLUSTER;
    }

    private void proposeLowestPeerVersion() {
        if (!queryInFlight.compareAndSet(false, true)) return;
        lowestPeerVersion
                .get()
                .whenComplete((version, thrown) -> {
                    queryInFlight.set(false);
                    if (thrown == null) {
                        proposeVersionIfNeeded(version.orElse(PROVISIONAL_VERSION), false);
                    }
                    if (thrown != null || version.isEmpty()) retry.schedule();
                });
    }

    private void proposeVersionIfNeeded(String target, boolean allowDowngrade) {
        String current = state.membership().clusterVersion().orElse("");
        boolean isDowngrade = allowDowngrade && ServerVersion.isOlder(target, current);
        if (!isLeader.getAsBoolean() || !(isDowngrade || ServerVersion.isOlder(current, target))) {
            return;
        }
        logProposal(current, target);
        // Repeat a native protocol version, so that this cluster version cannot take effect at
        // version 0 if a return to it is already in the log.
        int protocolVersion = state.protocol().version();
        proposer.apply(
                        protocolVersion != ClusterProtocol.ETCD
                                ? new Command.ClusterVersion(
                                        target, OptionalInt.of(protocolVersion))
                                : new Command.ClusterVersion(target))
                .whenComplete((result, thrown) -> {
                    if (thrown == null) {
                        logUpdated(target);
                    } else if (!isStopping.getAsBoolean()) {
                        retry.schedule();
                    }
                });
    }

    private static void logProposal(String current, String target) {
        String to = ServerVersion.majorMinor(target);
        if (current.isEmpty()) {
            LOG.log(
                    INFO,
                    "setting up initial cluster version using v3 API",
                    LogFields.of("cluster-version", to));
        } else {
            LOG.log(
                    INFO,
                    "updating cluster version using v3 API",
                    LogFields.of("from", ServerVersion.majorMinor(current), "to", to));
        }
    }

    private static void logUpdated(String version) {
        LOG.log(
                INFO,
                "cluster version is updated",
                LogFields.of("cluster-version", ServerVersion.majorMinor(version)));
    }

    /** Called at each Raft tick. */
    public void tick() {
        changeProtocolIfNeeded();
        retry.tick();
    }
}
