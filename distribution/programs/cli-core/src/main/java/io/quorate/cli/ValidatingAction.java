package io.quorate.cli;

import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.flag.UsageException;

/**
 * An action that validates its command line before it runs. A validation error is printed with the
 * usage text.
 */
public interface ValidatingAction extends Action {
    /**
     * Validates the flags and positional arguments.
     *
     * @throws UsageException if they are invalid for the command
     */
    void validate(FlagValues flags) throws UsageException;
}
