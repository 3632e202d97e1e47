package io.quorate.cli;

import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

import java.util.List;
import java.util.Map;

/**
 * The context in which a command runs.
 *
 * @param command the selected command
 * @param flags its flag values
 * @param inheritedFlags the flags that its ancestors declare
 * @param arguments the positional arguments, as byte strings
 * @param commandLine all arguments after the program name, as byte strings
 * @param environment the environment variables
 * @param terminal the standard streams
 */
public record Invocation(
        Command command,
        FlagValues flags,
        List<Flag> inheritedFlags,
        List<String> arguments,
        List<String> commandLine,
        Map<String, String> environment,
        Terminal terminal) {
    /**
     * Returns the positional arguments.
     *
     * @throws ExitException with the message and code 128 unless there are exactly {@code count}
     */
    public List<String> requireArguments(int count, String message) {
        if (arguments().size() != count) throw ExitException.badArguments(message);
        return arguments();
    }

    /** Returns the only positional argument, or fails as {@link #requireArguments} does. */
    public String requireArgument(String message) {
        return requireArguments(1, message).getFirst();
    }
}
