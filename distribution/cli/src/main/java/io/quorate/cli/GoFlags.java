package io.quorate.cli;

import io.quorate.api.text.BadValue;
import io.quorate.api.text.Bytes;
import io.quorate.api.text.GoText;
import io.quorate.api.text.Redaction;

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
 * @param given the flags with their texts, in the order of the words
 * @param rest the words behind the flags
 * @param help whether help was asked for; the words behind that are not read
 */
public record GoFlags<F extends Settable>(List<Given<F>> given, List<String> rest, boolean help) {
    private static final Set<String> HELP = Set.of("h", "help");

    /** A flag and its text, which is a value of it. */
    public record Given<F extends Settable>(F flag, String text) {}

    /**
     * Reads words until the first that does not fit.
     *
     * @param flags finds a flag by its name
     * @param hint says what to do instead of a flag that does not exist, given its name; may be
     *     empty
     * @throws UsageException for a flag that is not known, that lacks its value or has a bad one
     */
    public static <F extends Settable> GoFlags<F> read(
            List<String> words, Function<String, Optional<F>> flags, UnaryOperator<String> hint)
            throws UsageException {
        List<Given<F>> given = new ArrayList<>();
        int at = 0;
        while (at < words.size()) {
            String word = words.get(at);
            if (word.length() < 2 || word.charAt(0) != '-') break;
            at++;
            if (word.equals("--")) break;
            String body = word.substring(word.startsWith("--") ? 2 : 1);
            if (body.startsWith("-") || body.startsWith("=")) {
                // What follows a name may be a password.
                throw new UsageException(
                        "bad flag syntax: " + word.replaceFirst("(?s)(?<=\\w=).+", Redaction.MASK));
            }
            int equals = body.indexOf('=');
            String name = equals < 0 ? body : body.substring(0, equals);
            Optional<F> flag = flags.apply(name);
            if (flag.isEmpty() && HELP.contains(name)) return new GoFlags<>(given, List.of(), true);
            if (flag.isEmpty()) throw unknown(name, hint.apply(name));
            if (equals >= 0) {
                given.add(checked(flag.get(), body.substring(equals + 1)));
            } else if (flag.get().isSwitch()) {
                given.add(checked(flag.get(), "true"));
            } else if (at < words.size()) {
                given.add(checked(flag.get(), words.get(at++)));
            } else {
                throw new UsageException("flag needs an argument: -" + name);
            }
        }
        return new GoFlags<>(given, words.subList(at, words.size()), false);
    }

    private static UsageException unknown(String name, String hint) {
        String message = "flag provided but not defined: -" + name;
        return new UsageException(hint.isEmpty() ? message : message + "\n" + hint);
    }

    private static <F extends Settable> Given<F> checked(F flag, String text)
            throws UsageException {
        try {
            flag.check(text);
            return new Given<>(flag, text);
        } catch (BadValue e) {
            String quoted = Bytes.toText(GoText.quote(Bytes.ofText(flag.logged(text))));
            throw new UsageException(
                    flag.isSwitch()
                            ? "invalid boolean value %s for -%s: %s"
                                    .formatted(quoted, flag.name(), e.getMessage())
                            : "invalid value %s for flag -%s: %s"
                                    .formatted(quoted, flag.name(), e.getMessage()));
        }
    }
}
