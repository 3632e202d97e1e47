package io.quorate.engine.node.maintenance;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Alarm;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Clears the NOSPACE alarms of former members, which would otherwise block the writes of those that
 * remain. A member that is itself short of space raises its own alarm. Confined to the ticker
 * thread.
 *
 * <p>The leader proposes the entry of {@code etcdctl alarm disarm}, which all releases apply alike.
 * Clearing the alarm when the removal is applied would make them diverge.
 */
public final class OrphanedAlarms {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** Ticks to wait after a failed proposal. */
    private static final int BACKOFF_TICKS = 10;

    private final StateReader state;
    private final BooleanSupplier mayPropose;
    private final Function<Command, CompletableFuture<?>> proposer;

    /**
     * A restore keeps the alarms, but not the IDs of the former members. An unknown ID in a later
     * alarm is a client's choice, so that alarm stays.
     */
    private final List<Alarm> alarmsAtStart;

    private CompletableFuture<?> lastProposal = CompletableFuture.completedFuture(null);
    private int backoffTicks;

    /**
     * Creates the task.
     *
     * @param mayPropose whether this member is the leader, and has applied all entries of earlier
     *     terms
     * @param proposer proposes with root permissions
     */
    public OrphanedAlarms(
            StateReader state,
            BooleanSupplier mayPropose,
            Function<Command, CompletableFuture<?>> proposer) {
        this.state = state;
        this.mayPropose = mayPropose;
        this.proposer = proposer;
        this.alarmsAtStart = state.alarms();
    }

    /** Proposes to clear one alarm, with at most one proposal in flight. */
    public void tick() {
        if (state.alarms().isEmpty() || !lastProposal.isDone() || !mayPropose.getAsBoolean()) {
            return;
        }
        if (lastProposal.isCompletedExceptionally() && backoffTicks++ < BACKOFF_TICKS) return;
        backoffTicks = 0;
        state.alarms().stream().filter(this::isOrphaned).findFirst().ifPresent(this::clear);
    }

    private boolean isOrphaned(Alarm alarm) {
        long id = alarm.memberId();
        return alarm.type() == Alarm.NOSPACE
                && id != 0
                && (state.membership().isRemoved(id) || alarmsAtStart.contains(alarm))
                && state.membership().members().stream().noneMatch(member -> member.id() == id);
    }

    private void clear(Alarm alarm) {
        var fields = LogFields.of("member-id", Long.toHexString(alarm.memberId()));
        lastProposal =
                proposer.apply(new Command.ClearAlarm(alarm))
                        .thenRun(() ->
                                LOG.log(
                                        INFO,
                                        "cleared the NOSPACE alarm of a former member",
                                        fields));
    }
}
