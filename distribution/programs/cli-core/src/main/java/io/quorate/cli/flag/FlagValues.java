package io.quorate.cli.flag;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The values of a command's flags, given or initial, and its arguments. */
public final class FlagValues {
    private final Map<String, Value> values;
    private final List<String> arguments;

    private record Value(Flag flag, String text, List<String> list, boolean explicit) {}

    private FlagValues(Map<String, Value> values, List<String> arguments) {
        this.values = values;
        this.arguments = arguments;
    }

    /** Reads words by themselves, without a command. */
    public static FlagValues parse(List<Flag> flags, List<String> args) throws UsageException {
        return new FlagSet(flags).parse(args);
    }

    /** What is no flag, in order. */
    public List<String> arguments() {
        return arguments;
    }

    /** Whether the command line or the environment gave a value. */
    public boolean isSet(String name) {
        return value(name).explicit();
    }

    /** Whether the command has such a flag. */
    public boolean isDefined(String name) {
        return values.containsKey(name);
    }

    /** The value as text, in the form Go prints it. */
    public String getString(String name) {
        return value(name).text();
    }

    public boolean getBoolean(String name) {
        return getString(name).equals("true");
    }

    public long getLong(String name) {
        Value value = value(name);
        return value.flag().type() == FlagType.UINT
                ? Long.parseUnsignedLong(value.text())
                : Long.parseLong(value.text());
    }

    public Duration getDuration(String name) {
        return GoFormat.parseDuration(getString(name));
    }

    public List<String> getList(String name) {
        return value(name).list();
    }

    private Value value(String name) {
        Value value = values.get(name);
        if (value == null) throw new IllegalArgumentException("no flag --" + name);
        return value;
    }

    /** The same values with another one for a flag. */
    public FlagValues with(Flag flag, String getString) throws UsageException {
        Map<String, Value> merged = new HashMap<>(values);
        merged.put(flag.name(), parseValue(flag, getString, null));
        return new FlagValues(merged, arguments);
    }

    private static Value parseValue(Flag flag, String getString, Value previous)
            throws UsageException {
        try {
            if (flag.type() != FlagType.STRINGS) {
                return new Value(flag, flag.type().canonicalize(getString), List.of(), true);
            }
            List<String> getList = new ArrayList<>();
            if (previous != null && previous.explicit()) getList.addAll(previous.list());
            getList.addAll(flag.type().parseList(getString));
            return new Value(flag, "[" + String.join(",", getList) + "]", getList, true);
        } catch (InvalidValueException e) {
            String name =
                    flag.shorthand().isEmpty()
                            ? "--" + flag.name()
                            : "-" + flag.shorthand() + ", --" + flag.name();
            throw new UsageException(
                    "invalid argument "
                            + GoFormat.quote(getString)
                            + " for "
                            + GoFormat.quote(name)
                            + " flag: "
                            + e.getMessage());
        }
    }

    /** Collects values while words are read. */
    static final class Builder {
        private final Map<String, Value> values = new HashMap<>();
        private final List<String> arguments = new ArrayList<>();

        Builder(Collection<Flag> flags) {
            for (Flag flag : flags) values.put(flag.name(), defaultOf(flag));
        }

        private static Value defaultOf(Flag flag) {
            if (flag.type() != FlagType.STRINGS) {
                return new Value(flag, flag.defaultValue(), List.of(), false);
            }
            List<String> list =
                    flag.defaultValue().isEmpty()
                            ? List.of()
                            : List.of(flag.defaultValue().split(","));
            return new Value(flag, "[" + flag.defaultValue() + "]", list, false);
        }

        void set(Flag flag, String text) throws UsageException {
            values.put(flag.name(), parseValue(flag, text, values.get(flag.name())));
        }

        void addArgument(String arg) {
            arguments.add(arg);
        }

        FlagValues build() {
            return new FlagValues(values, List.copyOf(arguments));
        }
    }
}
