package io.quorate.etcdctl.v2;

import io.quorate.api.common.FlagSpec;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.GoFlags;
import io.quorate.cli.flag.UsageException;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Parses the flags of a v2 command by the rules of Go's {@code flag} package.
 *
 * @param flags the accepted flags
 */
record V2FlagParser(List<Flag> flags) {

    /**
     * A parsed command line.
     *
     * @param flags each flag as {@code --name=value}, which the v3 parser also accepts
     * @param remainingArgs the arguments from the first positional one onward
     */
    record Result(List<String> flags, List<String> remainingArgs) {}

    /**
     * A flag under the name that the user typed, with the {@code flag} package's messages for
     * invalid values.
     */
    private record NamedFlag(Flag flag, String name) implements FlagSpec {
        @Override
        public boolean isBoolean() {
            return flag.isBoolean();
        }

        @Override
        public void validate(String text) {
            try {
                flag.validate(text);
            } catch (InvalidValueException e) {
                String problem = e.isOutOfRange() ? "value out of range" : "parse error";
                throw new InvalidValueException(
                        flag.type() == FlagType.DURATION
                                ? problem + "; " + GoFormat.durationAdvice(text)
                                : problem);
            }
        }
    }

    /** Parses flags up to the first positional argument. */
    Result parse(List<String> args) throws UsageException {
        GoFlags<NamedFlag> parsedFlags = GoFlags.parse(args, this::findFlag, unknown -> "");
        return new Result(
                parsedFlags.assignments().stream()
                        .map(assignment ->
                                "--" + assignment.flag().flag().name() + "=" + assignment.text())
                        .toList(),
                parsedFlags.remainingArgs());
    }

    private Optional<NamedFlag> findFlag(String name) {
        return flags.stream()
                .filter(flag -> flag.name().equals(name) || flag.shorthand().equals(name))
                .map(flag -> new NamedFlag(flag, name))
                .findFirst();
    }

    /**
     * Moves the flags that precede {@code --} in front of the positional arguments. The argument
     * after a flag without {@code =} moves with that flag, even if the flag is boolean. In that
     * case parsing stops at the moved argument, so later flags are treated as positional arguments,
     * as in etcd's tool.
     */
    List<String> moveFlagsFirst(List<String> args) {
        List<String> reorderedArgs = new ArrayList<>();
        List<String> remainingArgs = new ArrayList<>();
        boolean valueMayFollow = false;
        for (int i = 0; i < args.size(); i++) {
            String arg = args.get(i);
            boolean isKnownFlag = isFlag(arg);
            if (!isKnownFlag && !valueMayFollow && arg.equals("--")) {
                remainingArgs.addAll(args.subList(i, args.size()));
                break;
            }
            (isKnownFlag || valueMayFollow ? reorderedArgs : remainingArgs).add(arg);
            valueMayFollow = isKnownFlag && !arg.contains("=");
        }
        reorderedArgs.addAll(remainingArgs);
        return reorderedArgs;
    }

    private boolean isFlag(String arg) {
        if (!arg.startsWith("-")) return false;
        String text = arg.substring(arg.startsWith("--") ? 2 : 1);
        int equalsIndex = text.indexOf('=');
        return findFlag(equalsIndex < 0 ? text : text.substring(0, equalsIndex)).isPresent();
    }
}
