package io.quorate.cli;

import io.quorate.cli.terminal.ExitException;

/** The implementation of a command. */
@FunctionalInterface
public interface Action {
    /**
     * Runs the command. A normal return means exit code 0.
     *
     * @throws ExitException to exit with another code
     */
    void run(Invocation invocation);
}
