package io.quorate.engine.node.witness;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.witness.WitnessStatus.State;

import java.util.EnumSet;
import java.util.Map;

/** Publishes the {@link WitnessStatus} in the log and the metrics. One thread writes; any reads. */
final class WitnessReporter {
    static final WitnessStatus INACTIVE =
            new WitnessStatus(
                    State.INACTIVE,
                    "a witness takes effect in a cluster of exactly two started voters, without etcd members"
                            + " or --transport=rafthttp",
                    "");

    static final WitnessStatus STARTING =
            new WitnessStatus(State.UNPROTECTED, "reading the record of this configuration", "");

    static final WitnessStatus DIVERGED =
            new WitnessStatus(
                    State.DIVERGED,
                    "a disk or the witness has gone back in time, the witness is not atomic, or a copy of a member has run. Each member keeps its data;"
                            + " if no member serves, choose one, start it once with --force-new-cluster, and replace the other. See \"The members have diverged\" in docs/operations/two-hosts.md",
                    "");

    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** After this many election timeouts, a lack of protection is no longer a passing phase. */
    private static final int UNPROTECTED_TIMEOUTS = 10;

    private final long memberId;
    private final int warningTicks;
    private volatile WitnessStatus status = INACTIVE;
    private long ticksInStatus;

    WitnessReporter(long memberId, int electionTicks, MetricRegistry metrics) {
        this.memberId = memberId;
        this.warningTicks = UNPROTECTED_TIMEOUTS * electionTicks;
        for (State state : State.values()) {
            metrics.gauge(
                    "quorate_witness_state",
                    "1 for the state of the witness as this member sees it, 0 for the others.",
                    () -> status.state() == state ? 1 : 0,
                    "state",
                    state.toString());
        }
        metrics.gauge(
                "quorate_witness_up",
                "0 if the last call to the witness has failed or is overdue, 1 otherwise.",
                () -> status.error().isEmpty() ? 1 : 0);
    }

    WitnessStatus status() {
        return status;
    }

    void publish(WitnessStatus next) {
        WitnessStatus previous = status;
        status = next;
        // The text of an error may differ each time.
        if (next.description().equals(previous.description())
                && next.state() == previous.state()
                && next.error().isEmpty() == previous.error().isEmpty()) {
            return;
        }
        ticksInStatus = 0;
        boolean degraded =
                EnumSet.of(State.ALONE, State.WAITING, State.DIVERGED).contains(next.state());
        log(degraded || !next.error().isEmpty() ? WARNING : INFO, "witness state changed");
    }

    void tick() {
        if (++ticksInStatus != warningTicks) return;
        if (status.state() == State.INACTIVE) log(INFO, "witness is not in use");
        if (status.state() == State.UNPROTECTED) {
            log(WARNING, "witness does not protect the cluster");
        }
    }

    private void log(System.Logger.Level level, String message) {
        Map<String, Object> fields =
                LogFields.of(
                        "local-member-id",
                        Long.toHexString(memberId),
                        "state",
                        status.state().toString(),
                        "reason",
                        status.description());
        if (!status.error().isEmpty()) fields.put("error", status.error());
        LOG.log(level, message, fields);
    }
}
