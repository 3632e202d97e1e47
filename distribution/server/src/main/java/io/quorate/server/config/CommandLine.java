package io.quorate.server.config;

import io.quorate.api.common.Product;
import io.quorate.api.common.Redaction;
import io.quorate.cli.flag.GoFlags;
import io.quorate.cli.flag.UsageException;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.spi.plugin.ClosestMatch;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Parses the {@code etcd} command line with the syntax of Go's {@code flag} package. */
public final class CommandLine {
    private static final int MAX_SUGGESTIONS = 5;
    private static final int MAX_GUESSED_WORDS = 8;

    private CommandLine() {}

    /**
     * Parses and validates the arguments in order, stopping at the first invalid one.
     *
     * @throws UsageException if a flag is unknown or has an invalid value; the caller prints the
     *     message and the usage, and exits with status 2
     */
    public static Arguments parse(List<String> arguments) throws UsageException {
        return parse(Configuration.DEFAULT, arguments);
    }

    /** Parses arguments that override other values. */
    static Arguments parse(Configuration values, List<String> arguments) throws UsageException {
        GoFlags<Setting<?>> goFlags =
                GoFlags.parse(arguments, SettingCatalog::find, CommandLine::hintForUnknownFlag);
        for (var assignment : goFlags.assignments()) {
            values = values.with(assignment.flag(), assignment.text());
        }
        return new Arguments(
                values, goFlags.remainingArgs().stream().findFirst(), goFlags.helpRequested());
    }

    /**
     * Returns the program name and the arguments with secrets redacted.
     *
     * @param redactor {@link Setting#redact} or {@link Setting#redactForHttp}
     */
    public static List<String> redact(
            List<String> arguments, BiFunction<Setting<?>, String, String> redactor) {
        List<String> result = new ArrayList<>(List.of(Product.CURRENT.server()));
        Optional<Setting<?>> flagAwaitingValue = Optional.empty();
        for (String argument : arguments) {
            int equalsIndex = argument.indexOf('=');
            if (flagAwaitingValue.isPresent()) {
                result.add(redactor.apply(flagAwaitingValue.get(), argument));
                flagAwaitingValue = Optional.empty();
            } else if (!argument.startsWith("-")) {
                result.add(argument);
            } else if (equalsIndex < 0) {
                result.add(argument);
                flagAwaitingValue = findByArgument(argument).filter(flag -> !flag.isBoolean());
            } else {
                String value = argument.substring(equalsIndex + 1);
                Optional<Setting<?>> flag = findByArgument(argument.substring(0, equalsIndex));
                result.add(
                        argument.substring(0, equalsIndex + 1)
                                + flag.map(knownFlag -> redactor.apply(knownFlag, value))
                                        .orElse(Redaction.MASK));
            }
        }
        return result;
    }

    /** Returns a suggestion for an unknown flag, or an empty string if there is none. */
    private static String hintForUnknownFlag(String name) {
        Optional<String> advice =
                SettingNames.byFormerName(name).map(setting -> setting.formerNames().get(name));
        if (advice.isPresent()) return advice.get();
        List<String> names = SettingCatalog.ACCEPTED.stream().map(Setting::name).toList();
        List<String> suggestions =
                ClosestMatch.find(name, names).map(List::of).orElseGet(() -> related(name, names));
        return suggestions.isEmpty()
                ? ""
                : "did you mean --" + String.join(" or --", suggestions) + "?";
    }

    /** Returns the first small group of flags that begin with a word of a guessed name. */
    private static List<String> related(String guess, List<String> names) {
        return Stream.of(guess.split("-"))
                .limit(MAX_GUESSED_WORDS)
                .map(word ->
                        names.stream().filter(name -> (name + "-").startsWith(word + "-")).toList())
                .filter(group -> !group.isEmpty() && group.size() <= MAX_SUGGESTIONS)
                .findFirst()
                .orElse(List.of());
    }

    private static Optional<Setting<?>> findByArgument(String argument) {
        return SettingCatalog.find(argument.substring(argument.startsWith("--") ? 2 : 1));
    }

    /**
     * A parsed command line.
     *
     * @param positional the first argument that is not a flag
     * @param helpRequested whether help was requested, in which case all other arguments are
     *     ignored
     */
    public record Arguments(
            Configuration values, Optional<String> positional, boolean helpRequested) {
        /** Returns a copy with other defaults; see {@link Configuration#withDefaults}. */
        public Arguments withDefaults(Map<Setting<?>, String> defaults) {
            return new Arguments(values.withDefaults(defaults), positional, helpRequested);
        }
    }
}
