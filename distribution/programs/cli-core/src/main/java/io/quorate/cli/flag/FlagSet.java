package io.quorate.cli.flag;

import io.quorate.api.common.Latin1Strings;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Parses arguments by the rules of Go's pflag: {@code --name=value}, {@code --name value}, {@code
 * -n value}, {@code -nvalue}, and {@code -abc} for boolean flags. Flags and positional arguments
 * may be mixed, and {@code --} ends the flags.
 */
public final class FlagSet {
    private final Map<String, Flag> flagsByName = new HashMap<>();
    private final Map<String, Flag> flagsByShorthand = new HashMap<>();

    public FlagSet(List<Flag> flags) {
        for (Flag flag : flags) {
            flagsByName.putIfAbsent(flag.name(), flag);
            if (!flag.shorthand().isEmpty()) flagsByShorthand.putIfAbsent(flag.shorthand(), flag);
        }
    }

    public Optional<Flag> get(String name) {
        return Optional.ofNullable(flagsByName.get(name));
    }

    public Optional<Flag> getByShorthand(String shorthand) {
        return Optional.ofNullable(flagsByShorthand.get(shorthand));
    }

    /** Parses the arguments. Flags that are not set keep their defaults. */
    public FlagValues parse(List<String> args) throws UsageException {
        FlagValues.Builder values = new FlagValues.Builder(flagsByName.values());
        int index = 0;
        while (index < args.size()) {
            String arg = args.get(index++);
            if (arg.length() < 2 || arg.charAt(0) != '-') {
                values.addArgument(arg);
            } else if (arg.equals("--")) {
                args.subList(index, args.size()).forEach(values::addArgument);
                break;
            } else if (arg.startsWith("--")) {
                index = parseLongFlag(values, arg, args, index);
            } else {
                index = parseShorthands(values, arg.substring(1), args, index);
            }
        }
        return values.build();
    }

    private int parseLongFlag(FlagValues.Builder values, String arg, List<String> args, int index)
            throws UsageException {
        String body = arg.substring(2);
        if (body.startsWith("-") || body.startsWith("=")) {
            throw new UsageException("bad flag syntax: " + arg);
        }
        int equalsIndex = body.indexOf('=');
        String name = equalsIndex < 0 ? body : body.substring(0, equalsIndex);
        Flag flag = flagsByName.get(name);
        if (flag == null) throw new UsageException("unknown flag: --" + name);
        if (equalsIndex >= 0) {
            values.set(flag, body.substring(equalsIndex + 1));
        } else if (flag.isBoolean()) {
            values.set(flag, "true");
        } else if (index < args.size()) {
            values.set(flag, args.get(index));
            return index + 1;
        } else {
            throw new UsageException("flag needs an argument: --" + name);
        }
        return index;
    }

    private int parseShorthands(
            FlagValues.Builder values, String shorthands, List<String> args, int index)
            throws UsageException {
        for (int i = 0; i < shorthands.length(); i++) {
            String remaining = shorthands.substring(i);
            Flag flag = flagsByShorthand.get(remaining.substring(0, 1));
            if (flag == null) {
                throw new UsageException(
                        "unknown shorthand flag: "
                                + quoteFirstChar(remaining)
                                + " in -"
                                + remaining);
            }
            if (remaining.length() > 2 && remaining.charAt(1) == '=') {
                values.set(flag, remaining.substring(2));
                return index;
            }
            if (flag.isBoolean()) {
                values.set(flag, "true");
            } else if (remaining.length() > 1) {
                values.set(flag, remaining.substring(1));
                return index;
            } else if (index < args.size()) {
                values.set(flag, args.get(index));
                return index + 1;
            } else {
                throw new UsageException(
                        "flag needs an argument: "
                                + quoteFirstChar(remaining)
                                + " in -"
                                + remaining);
            }
        }
        return index;
    }

    private static String quoteFirstChar(String text) {
        return "'" + Latin1Strings.encodeUtf8(text.substring(0, 1)) + "'";
    }

    /** Returns the arguments before {@code --} that are neither flags nor flag values. */
    public List<String> positionalArgs(List<String> args) {
        List<String> positionalArgs = new ArrayList<>();
        int index = 0;
        while (index < args.size()) {
            String arg = args.get(index++);
            if (arg.equals("--")) break;
            if (consumesNextArg(arg)) {
                // Stop if nothing but the flag's value remains.
                if (args.size() - index <= 1) break;
                index++;
            } else if (!arg.isEmpty() && !arg.startsWith("-")) {
                positionalArgs.add(arg);
            }
        }
        return positionalArgs;
    }

    /** Returns the arguments without the first positional occurrence of {@code target}. */
    public List<String> removeFirstPositional(List<String> args, String target) {
        for (int index = 0; index < args.size(); index++) {
            String arg = args.get(index);
            if (arg.equals("--")) break;
            if (consumesNextArg(arg)) {
                index++;
            } else if (arg.equals(target)) {
                List<String> remaining = new ArrayList<>(args);
                remaining.remove(index);
                return remaining;
            }
        }
        return args;
    }

    /**
     * Returns whether the argument is a flag whose value is the next argument. Unknown flags are
     * assumed to take a value.
     */
    private boolean consumesNextArg(String arg) {
        if (!arg.startsWith("-") || arg.contains("=")) return false;
        if (arg.startsWith("--")) {
            return get(arg.substring(2)).map(flag -> !flag.isBoolean()).orElse(true);
        }
        return arg.length() == 2
                && getByShorthand(arg.substring(1)).map(flag -> !flag.isBoolean()).orElse(true);
    }
}
