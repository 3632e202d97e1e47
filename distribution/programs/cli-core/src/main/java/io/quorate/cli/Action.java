package io.quorate.cli;

import io.quorate.cli.terminal.ExitException;

/** What a command does. */
@FunctionalInterface
public interface Action {
    /**
     * Runs the command; returning means exit code 0.
     *
     * @throws ExitException to end with another exit code
     */
    void run(Invocation invocation);
}
