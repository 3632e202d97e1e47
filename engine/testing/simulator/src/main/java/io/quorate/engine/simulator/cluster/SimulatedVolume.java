package io.quorate.engine.simulator.cluster;

import io.quorate.engine.node.automation.Formation;
import io.quorate.engine.node.automation.Origin;
import io.quorate.engine.node.automation.Volume;
import io.quorate.engine.simulator.cluster.StepFault.Operation;
import io.quorate.engine.simulator.trace.InvariantViolationError;

import java.util.Optional;

/** The volume of a {@link ManagedHost}. The host can fail before and after each change. */
final class SimulatedVolume implements Volume {
    private final ManagedHost host;
    private final AutomationChecker checker;
    private Optional<ManagedMachine> data = Optional.empty();
    private Optional<Ticket> ticket = Optional.empty();
    private Optional<Formation> staged = Optional.empty();

    SimulatedVolume(ManagedHost host, AutomationChecker checker) {
        this.host = host;
        this.checker = checker;
    }

    Optional<ManagedMachine> data() {
        return data;
    }

    /** Loses everything, and then holds the given data. The host must be down. */
    void replace(Optional<ManagedMachine> newData) {
        data.ifPresent(checker::onDataLost);
        data = newData;
        dropTicket();
    }

    /** Staged data may be incomplete after a crash. */
    void discardStagedData() {
        staged = Optional.empty();
    }

    /** Stages the restored data of a formation. */
    void stage(Formation formation) {
        host.perform(Operation.STAGE, () -> staged = Optional.of(formation));
    }

    @Override
    public boolean hasData() {
        return data.isPresent();
    }

    @Override
    public Optional<Origin> origin() {
        return data.map(ManagedMachine::origin);
    }

    @Override
    public Optional<Ticket> ticket() {
        return ticket;
    }

    @Override
    public void saveTicket(Ticket newTicket) {
        host.perform(
                Operation.SAVE_TICKET,
                () -> {
                    ticket.ifPresent(old -> checker.onTicketReplaced(old, newTicket));
                    ticket = Optional.of(newTicket);
                });
    }

    @Override
    public void deleteTicket() {
        host.perform(Operation.DELETE_TICKET, this::dropTicket);
    }

    private void dropTicket() {
        ticket.ifPresent(checker::onTicketLost);
        ticket = Optional.empty();
        staged = Optional.empty();
    }

    @Override
    public void setAside(Obsolescence reason) {
        host.perform(
                Operation.SET_ASIDE,
                () -> {
                    checker.onSetAside(data.orElseThrow(), reason);
                    data = Optional.empty();
                });
    }

    @Override
    public void create(Origin origin) {
        if (hasData()) {
            throw new InvariantViolationError("deleted data: " + host + " overwrites it");
        }
        if (origin instanceof Origin.Founded(Formation formation)
                && origin.restoreId() > 0
                && !staged.equals(Optional.of(formation))) {
            throw new InvariantViolationError(
                    "wrong restore: %s founds %s with %s".formatted(host, formation, staged));
        }
        host.perform(
                Operation.CREATE,
                () -> {
                    data = Optional.of(checker.createMember(host, origin));
                    staged = Optional.empty();
                });
    }
}
