package io.quorate.cli;

import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.flag.UsageException;

/** An action that looks at what was typed before it runs; its refusal comes with the usage. */
public interface ValidatingAction extends Action {
    /**
     * Looks at the flags and the arguments.
     *
     * @throws UsageException for a line that does not fit the command
     */
    void validate(FlagValues flags) throws UsageException;
}
