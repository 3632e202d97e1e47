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
    private Optional<JoinState> joinState = Optional.empty();
    private Optional<Formation> staged = Optional.empty();
    private boolean copy;

    /** The content of a volume. */
    record Image(Optional<ManagedMachine> data, Optional<JoinState> joinState, boolean copy) {}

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
        newData.ifPresent(machine -> machine.moveTo(host));
        copy = false;
        dropJoinState();
    }

    /** Returns a copy of what is durable now. */
    Image snapshot() {
        return new Image(data.map(ManagedMachine::copy), joinState, true);
    }

    /** Returns the content itself, in order to mount it elsewhere. */
    Image content() {
        return new Image(data, joinState, copy);
    }

    /** Holds other content from now on. The host must be down. */
    void mount(Image image) {
        data = image.data;
        joinState = image.joinState;
        copy = image.copy;
        data.ifPresent(machine -> machine.moveTo(host));
    }

    @Override
    public void adopt(Origin.Adopted origin) {
        throw new AssertionError("all simulated data has an origin");
    }

    @Override
    public Optional<Location> location() {
        return data.flatMap(machine -> machine.location);
    }

    @Override
    public void saveLocation(Location location) {
        data.orElseThrow().location = Optional.of(location);
    }

    @Override
    public boolean isCopy() {
        return copy;
    }

    @Override
    public void acceptCopy() {
        copy = false;
    }

    /** Staged data may be incomplete after a crash. */
    void discardStagedData() {
        staged = Optional.empty();
    }

    /** Compares the components, because {@link Formation#equals} is under test. */
    private boolean isStaged(Formation formation) {
        return staged.filter(actual -> actual.founders().equals(formation.founders()))
                .filter(actual -> actual.restorePoint().equals(formation.restorePoint()))
                .isPresent();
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
    public Optional<JoinState> joinState() {
        return joinState;
    }

    @Override
    public void saveJoinState(JoinState newJoinState) {
        host.perform(
                Operation.SAVE_JOIN_STATE,
                () -> {
                    joinState.ifPresent(old -> checker.onJoinStateReplaced(old, newJoinState));
                    joinState = Optional.of(newJoinState);
                });
    }

    @Override
    public void deleteJoinState() {
        host.perform(Operation.DELETE_JOIN_STATE, this::dropJoinState);
    }

    private void dropJoinState() {
        joinState.ifPresent(checker::onJoinStateLost);
        joinState = Optional.empty();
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
                && !isStaged(formation)) {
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
