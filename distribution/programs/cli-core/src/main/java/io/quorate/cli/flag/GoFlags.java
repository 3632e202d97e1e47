package io.quorate.cli.flag;

import io.quorate.api.common.FlagSpec;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Redaction;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * A command line parsed by the rules of Go's {@code flag} package, for programs without subcommands
 * such as {@code etcd}. A flag has one or two dashes, and its value follows {@code =} or is the
 * next argument; boolean flags need no value. Parsing stops at {@code --} or at the first non-flag
 * argument. Tools with subcommands use {@code Program} instead.
 *
 * @param assignments the flags and their values, in command-line order
 * @param remainingArgs the arguments after the flags
 * @param helpRequested whether help was requested, in which case later arguments are not parsed
 */
public record GoFlags<F extends FlagSpec>(
        List<Assignment<F>> assignments, List<String> remainingArgs, boolean helpRequested) {
    private static final Set<String> HELP_NAMES = Set.of("h", "help");

    /** A flag and its validated value. */
    public record Assignment<F extends FlagSpec>(F flag, String text) {}

    /**
     * Parses arguments up to the first one that is not a flag.
     *
     * @param lookup looks up a flag by name
     * @param unknownFlagHint returns advice for the name of an unknown flag, or an empty string
     * @throws UsageException if a flag is unknown or its value is missing or invalid
     */
    public static <F extends FlagSpec> GoFlags<F> parse(
            List<String> args,
            Function<String, Optional<F>> lookup,
            UnaryOperator<String> unknownFlagHint)
            throws UsageException {
        List<Assignment<F>> assignments = new ArrayList<>();
        int index = 0;
        while (index < args.size()) {
            String arg = args.get(index);
            if (arg.length() < 2 || arg.charAt(0) != '-') break;
            index++;
            if (arg.equals("--")) break;
            String body = arg.substring(arg.startsWith("--") ? 2 : 1);
            if (body.startsWith("-") || body.startsWith("=")) {
                // Mask the value, which may be a password.
                throw new UsageException(
                        "bad flag syntax: " + arg.replaceFirst("(?s)(?<=\\w=).+", Redaction.MASK));
            }
            int equalsIndex = body.indexOf('=');
            String name = equalsIndex < 0 ? body : body.substring(0, equalsIndex);
            Optional<F> flag = lookup.apply(name);
            if (flag.isEmpty() && HELP_NAMES.contains(name)) {
                return new GoFlags<>(assignments, List.of(), true);
            }
            if (flag.isEmpty()) throw unknownFlagError(name, unknownFlagHint.apply(name));
            if (equalsIndex >= 0) {
                assignments.add(validatedAssignment(flag.get(), body.substring(equalsIndex + 1)));
            } else if (flag.get().isBoolean()) {
                assignments.add(validatedAssignment(flag.get(), "true"));
            } else if (index < args.size()) {
                assignments.add(validatedAssignment(flag.get(), args.get(index++)));
            } else {
                throw new UsageException("flag needs an argument: -" + name);
            }
        }
        return new GoFlags<>(assignments, args.subList(index, args.size()), false);
    }

    private static UsageException unknownFlagError(String name, String unknownFlagHint) {
        String message = "flag provided but not defined: -" + name;
        return new UsageException(
                unknownFlagHint.isEmpty() ? message : message + "\n" + unknownFlagHint);
    }

    private static <F extends FlagSpec> Assignment<F> validatedAssignment(F flag, String text)
            throws UsageException {
        try {
            flag.validate(text);
            return new Assignment<>(flag, text);
        } catch (InvalidValueException e) {
            String quotedValue =
                    Latin1Strings.decodeUtf8(
                            GoFormat.quote(Latin1Strings.encodeUtf8(flag.redact(text))));
            throw new UsageException(
                    flag.isBoolean()
                            ? "invalid boolean value %s for -%s: %s"
                                    .formatted(quotedValue, flag.name(), e.getMessage())
                            : "invalid value %s for flag -%s: %s"
                                    .formatted(quotedValue, flag.name(), e.getMessage()));
        }
    }
}
