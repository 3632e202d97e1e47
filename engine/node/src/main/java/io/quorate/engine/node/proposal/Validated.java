package io.quorate.engine.node.proposal;

import io.quorate.engine.state.command.Command;

/**
 * A command that {@link ProposalValidator} has accepted. The proposer takes nothing else, so a
 * command is validated exactly once, as early as its API needs. Immutable.
 */
public final class Validated<C extends Command> {
    private final C command;

    Validated(C command) {
        this.command = command;
    }

    public C command() {
        return command;
    }
}
