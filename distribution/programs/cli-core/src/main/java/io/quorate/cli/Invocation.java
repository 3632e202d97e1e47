package io.quorate.cli;

import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagValues;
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
        Terminal terminal) {}
