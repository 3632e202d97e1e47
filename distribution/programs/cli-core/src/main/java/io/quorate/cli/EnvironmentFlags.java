package io.quorate.cli;

import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.flag.FlagVariables;
import io.quorate.cli.flag.UsageException;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.LogLine;

import java.time.Instant;
import java.util.Map;
import java.util.Set;

/** Applies environment variables to a command's inherited flags, as etcdctl does. */
public final class EnvironmentFlags {
    private EnvironmentFlags() {}

    /**
     * Returns the command's flag values, with inherited flags filled in from the environment.
     * Invalid values are ignored, and variables that match no flag are logged as warnings.
     *
     * @param prefix the variable prefix, such as {@code ETCDCTL}
     * @param otherVariables variables that are read elsewhere and must not cause a warning
     * @throws ExitException with code 1 if a flag and its variable are both set
     */
    public static FlagValues apply(
            Invocation invocation, String prefix, Set<String> otherVariables) {
        FlagVariables<Flag> variables =
                FlagVariables.of(
                        invocation.environment(),
                        prefix,
                        invocation.inheritedFlags(),
                        flag -> invocation.flags().isSet(flag.name()),
                        otherVariables);
        variables
                .unknownVariables()
                .forEach((name, value) ->
                        log(
                                invocation,
                                "warn",
                                "unrecognized environment variable",
                                name + "=" + value));
        variables
                .conflictingVariable()
                .ifPresent(name -> {
                    log(invocation, "fatal", FlagVariables.CONFLICT_MESSAGE, name);
                    throw ExitException.silently(ExitException.ERROR);
                });
        FlagValues values = invocation.flags();
        for (Map.Entry<Flag, String> entry : variables.values().entrySet()) {
            try {
                values = values.with(entry.getKey(), entry.getValue());
            } catch (UsageException ignored) {
                continue;
            }
        }
        return values;
    }

    private static void log(Invocation invocation, String level, String message, String variable) {
        LogLine line = new LogLine(level, Instant.now(), "", "cli/EnvironmentFlags.java", message);
        invocation.terminal().printlnErr(line.with("environment-variable", variable).toString());
    }
}
