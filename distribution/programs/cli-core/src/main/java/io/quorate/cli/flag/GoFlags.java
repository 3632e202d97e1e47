package io.quorate.cli.flag;

import io.quorate.api.common.ByteStrings;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Redaction;
import io.quorate.cli.Program;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * A command line as Go's {@code flag} package reads it, for programs such as {@code etcd} itself
 * that have no commands: one dash or two, the value behind {@code =} or as the next word, switches
 * without a value; the first word without a dash, or {@code --}, ends the flags. The tools read
 * theirs as {@link Program} does.
 *
 * @param assignments the flags with their texts, in the order of the words
 * @param remainingArgs the words behind the flags
 * @param helpRequested whether help was asked for; the words behind that are not read
 */
public record GoFlags<F extends FlagSpec>(
        List<Assignment<F>> assignments, List<String> remainingArgs, boolean helpRequested) {
    private static final Set<String> HELP_NAMES = Set.of("h", "help");

    /** A flag and its text, which is a value of it. */
    public record Assignment<F extends FlagSpec>(F flag, String text) {}

    /**
     * Reads words until the first that does not fit.
     *
     * @param lookup finds a flag by its name
     * @param hint says what to do instead of a flag that does not exist, given its name; may be
     *     empty
     * @throws UsageException for a flag that is not known, that lacks its value or has a bad one
     */
    public static <F extends FlagSpec> GoFlags<F> parse(
            List<String> args, Function<String, Optional<F>> lookup, UnaryOperator<String> hint)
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
                // What follows a name may be a password.
                throw new UsageException(
                        "bad flag syntax: " + arg.replaceFirst("(?s)(?<=\\w=).+", Redaction.MASK));
            }
            int equals = body.indexOf('=');
            String name = equals < 0 ? body : body.substring(0, equals);
            Optional<F> flag = lookup.apply(name);
            if (flag.isEmpty() && HELP_NAMES.contains(name)) {
                return new GoFlags<>(assignments, List.of(), true);
            }
            if (flag.isEmpty()) throw unknown(name, hint.apply(name));
            if (equals >= 0) {
                assignments.add(validated(flag.get(), body.substring(equals + 1)));
            } else if (flag.get().isBoolean()) {
                assignments.add(validated(flag.get(), "true"));
            } else if (index < args.size()) {
                assignments.add(validated(flag.get(), args.get(index++)));
            } else {
                throw new UsageException("flag needs an argument: -" + name);
            }
        }
        return new GoFlags<>(assignments, args.subList(index, args.size()), false);
    }

    private static UsageException unknown(String name, String hint) {
        String message = "flag provided but not defined: -" + name;
        return new UsageException(hint.isEmpty() ? message : message + "\n" + hint);
    }

    private static <F extends FlagSpec> Assignment<F> validated(F flag, String text)
            throws UsageException {
        try {
            flag.validate(text);
            return new Assignment<>(flag, text);
        } catch (InvalidValueException e) {
            String quoted =
                    ByteStrings.decodeUtf8(
                            GoFormat.quote(ByteStrings.encodeUtf8(flag.redact(text))));
            throw new UsageException(
                    flag.isBoolean()
                            ? "invalid boolean value %s for -%s: %s"
                                    .formatted(quoted, flag.name(), e.getMessage())
                            : "invalid value %s for flag -%s: %s"
                                    .formatted(quoted, flag.name(), e.getMessage()));
        }
    }
}
