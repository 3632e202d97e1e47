package io.quorate.etcdctl.v2;

import io.quorate.api.common.InvalidValueException;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagSpec;
import io.quorate.cli.flag.GoFlags;
import io.quorate.cli.flag.UsageException;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The flags of a command of the v2 tool, which reads them as Go's own package does.
 *
 * @param flags that may be given
 */
record V2FlagParser(List<Flag> flags) {

    /**
     * What was read.
     *
     * @param flags each as {@code --name=value}, which the v3 tool's rules understand too
     * @param remainingArgs all from the first argument on
     */
    record Result(List<String> flags, List<String> remainingArgs) {}

    /** A flag by the name that was typed, with the words that Go has for a bad value. */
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
                throw new InvalidValueException(
                        e.isOutOfRange() ? "value out of range" : "parse error");
            }
        }
    }

    /** Reads flags up to the first word that is none. */
    Result parse(List<String> args) throws UsageException {
        GoFlags<NamedFlag> parsed = GoFlags.parse(args, this::find, unknown -> "");
        return new Result(
                parsed.assignments().stream()
                        .map(assignment ->
                                "--" + assignment.flag().flag().name() + "=" + assignment.text())
                        .toList(),
                parsed.remainingArgs());
    }

    private Optional<NamedFlag> find(String name) {
        return flags.stream()
                .filter(flag -> flag.name().equals(name) || flag.shorthand().equals(name))
                .map(flag -> new NamedFlag(flag, name))
                .findFirst();
    }

    /**
     * Puts the flags of a command before its arguments, up to {@code --}. A word behind a flag
     * without {@code =} goes along, be it the flag's value or, behind a switch, the first argument;
     * flags after that one are arguments then, as in etcd's tool.
     */
    List<String> moveFlagsFirst(List<String> args) {
        List<String> reordered = new ArrayList<>();
        List<String> remainingArgs = new ArrayList<>();
        boolean valueMayFollow = false;
        for (int i = 0; i < args.size(); i++) {
            String arg = args.get(i);
            boolean flag = isFlag(arg);
            if (!flag && !valueMayFollow && arg.equals("--")) {
                remainingArgs.addAll(args.subList(i, args.size()));
                break;
            }
            (flag || valueMayFollow ? reordered : remainingArgs).add(arg);
            valueMayFollow = flag && !arg.contains("=");
        }
        reordered.addAll(remainingArgs);
        return reordered;
    }

    private boolean isFlag(String arg) {
        if (!arg.startsWith("-")) return false;
        String text = arg.substring(arg.startsWith("--") ? 2 : 1);
        int equals = text.indexOf('=');
        return find(equals < 0 ? text : text.substring(0, equals)).isPresent();
    }
}
