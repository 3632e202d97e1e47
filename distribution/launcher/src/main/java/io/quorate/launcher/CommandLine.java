package io.quorate.launcher;

import io.quorate.api.text.Redaction;
import io.quorate.cli.GoFlags;
import io.quorate.cli.UsageException;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** The command line of {@code etcd}, which Go's {@code flag} package reads there. */
final class CommandLine {
    private CommandLine() {}

    /**
     * Flags of the arguments, checked one by one; the first bad one ends the reading.
     *
     * @throws UsageException for a flag that is unknown or has a bad value: the process says why,
     *     shows how, and ends with 2
     */
    static Arguments parse(List<String> arguments) throws UsageException {
        GoFlags<Flag> read = GoFlags.read(arguments, Flags::find, Flags::hint);
        Values values = new Values();
        read.given().forEach(given -> values.set(given.flag(), given.text()));
        return new Arguments(values, read.rest().stream().findFirst(), read.help());
    }

    /**
     * Returns the program name and the arguments without secrets.
     *
     * @param shown {@link Flag#logged} or {@link Flag#served}
     */
    static List<String> redacted(List<String> arguments, BiFunction<Flag, String, String> shown) {
        List<String> logged = new ArrayList<>(List.of("etcd"));
        Optional<Flag> waiting = Optional.empty();
        for (String argument : arguments) {
            int equals = argument.indexOf('=');
            if (waiting.isPresent()) {
                logged.add(shown.apply(waiting.get(), argument));
                waiting = Optional.empty();
            } else if (!argument.startsWith("-")) {
                logged.add(argument);
            } else if (equals < 0) {
                logged.add(argument);
                waiting = named(argument).filter(flag -> !flag.type().isSwitch());
            } else {
                String value = argument.substring(equals + 1);
                Optional<Flag> flag = named(argument.substring(0, equals));
                logged.add(
                        argument.substring(0, equals + 1)
                                + flag.map(known -> shown.apply(known, value))
                                        .orElse(Redaction.MASK));
            }
        }
        return logged;
    }

    private static Optional<Flag> named(String dashed) {
        return Flags.find(dashed.substring(dashed.startsWith("--") ? 2 : 1));
    }

    /**
     * @param positional the first argument that is no flag
     * @param help whether help was asked for; nothing else counts then
     */
    record Arguments(Values values, Optional<String> positional, boolean help) {}
}
