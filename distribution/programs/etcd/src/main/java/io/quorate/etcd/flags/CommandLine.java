package io.quorate.etcd.flags;

import io.quorate.api.common.Redaction;
import io.quorate.cli.flag.GoFlags;
import io.quorate.cli.flag.UsageException;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** Parses the {@code etcd} command line with the syntax of Go's {@code flag} package. */
public final class CommandLine {
    private CommandLine() {}

    /**
     * Parses and validates the arguments in order, stopping at the first invalid one.
     *
     * @throws UsageException if a flag is unknown or has an invalid value; the caller prints the
     *     message and the usage, and exits with status 2
     */
    public static Arguments parse(List<String> arguments) throws UsageException {
        GoFlags<ServerFlag> goFlags =
                GoFlags.parse(arguments, ServerFlags::find, ServerFlags::hintForUnknownFlag);
        ParsedFlags values = new ParsedFlags();
        goFlags.assignments()
                .forEach(assignment -> values.set(assignment.flag(), assignment.text()));
        return new Arguments(
                values, goFlags.remainingArgs().stream().findFirst(), goFlags.helpRequested());
    }

    /**
     * Returns the program name and the arguments with secrets redacted.
     *
     * @param redactor {@link ServerFlag#redact} or {@link ServerFlag#redactForHttp}
     */
    public static List<String> redact(
            List<String> arguments, BiFunction<ServerFlag, String, String> redactor) {
        List<String> result = new ArrayList<>(List.of("etcd"));
        Optional<ServerFlag> flagAwaitingValue = Optional.empty();
        for (String argument : arguments) {
            int equalsIndex = argument.indexOf('=');
            if (flagAwaitingValue.isPresent()) {
                result.add(redactor.apply(flagAwaitingValue.get(), argument));
                flagAwaitingValue = Optional.empty();
            } else if (!argument.startsWith("-")) {
                result.add(argument);
            } else if (equalsIndex < 0) {
                result.add(argument);
                flagAwaitingValue =
                        findByArgument(argument).filter(flag -> !flag.type().isBooleanFlag());
            } else {
                String value = argument.substring(equalsIndex + 1);
                Optional<ServerFlag> flag = findByArgument(argument.substring(0, equalsIndex));
                result.add(
                        argument.substring(0, equalsIndex + 1)
                                + flag.map(knownFlag -> redactor.apply(knownFlag, value))
                                        .orElse(Redaction.MASK));
            }
        }
        return result;
    }

    private static Optional<ServerFlag> findByArgument(String argument) {
        return ServerFlags.find(argument.substring(argument.startsWith("--") ? 2 : 1));
    }

    /**
     * A parsed command line.
     *
     * @param positional the first argument that is not a flag
     * @param helpRequested whether help was requested, in which case all other arguments are
     *     ignored
     */
    public record Arguments(
            ParsedFlags values, Optional<String> positional, boolean helpRequested) {}
}
