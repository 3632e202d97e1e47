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
        GoFlags<ServerFlag> parsed = GoFlags.parse(arguments, ServerFlags::find, ServerFlags::hint);
        ParsedFlags values = new ParsedFlags();
        parsed.assignments()
                .forEach(assignment -> values.set(assignment.flag(), assignment.text()));
        return new Arguments(
                values, parsed.remainingArgs().stream().findFirst(), parsed.helpRequested());
    }

    /**
     * Returns the program name and the arguments with secrets redacted.
     *
     * @param redactor {@link ServerFlag#redact} or {@link ServerFlag#redactForHttp}
     */
    public static List<String> redact(
            List<String> arguments, BiFunction<ServerFlag, String, String> redactor) {
        List<String> result = new ArrayList<>(List.of("etcd"));
        Optional<ServerFlag> pendingFlag = Optional.empty();
        for (String argument : arguments) {
            int equals = argument.indexOf('=');
            if (pendingFlag.isPresent()) {
                result.add(redactor.apply(pendingFlag.get(), argument));
                pendingFlag = Optional.empty();
            } else if (!argument.startsWith("-")) {
                result.add(argument);
            } else if (equals < 0) {
                result.add(argument);
                pendingFlag = findByArgument(argument).filter(flag -> !flag.type().isBooleanFlag());
            } else {
                String value = argument.substring(equals + 1);
                Optional<ServerFlag> flag = findByArgument(argument.substring(0, equals));
                result.add(
                        argument.substring(0, equals + 1)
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
