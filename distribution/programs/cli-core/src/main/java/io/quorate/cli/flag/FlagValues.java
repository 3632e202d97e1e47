package io.quorate.cli.flag;

import io.quorate.api.common.FlagSpec;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The parsed flag values and positional arguments of a command. Immutable. The getters throw {@link
 * IllegalArgumentException} for a flag that is not defined.
 */
public final class FlagValues {
    private final Map<String, Value> values;
    private final List<String> arguments;

    private record Value(Flag flag, String text, List<String> list, boolean explicit) {}

    private FlagValues(Map<String, Value> values, List<String> arguments) {
        this.values = values;
        this.arguments = arguments;
    }

    /** Parses arguments against a list of flags, without a command tree. */
    public static FlagValues parse(List<Flag> flags, List<String> args) throws UsageException {
        return new FlagSet(flags).parse(args);
    }

    /** Returns the positional arguments in order. */
    public List<String> arguments() {
        return arguments;
    }

    /** Returns whether the flag was set on the command line or in the environment. */
    public boolean isSet(String name) {
        return value(name).explicit();
    }

    /** Returns the value of any flag, formatted as Go prints it. */
    public String getString(String name) {
        return value(name).text();
    }

    /** Returns the value of a boolean flag. */
    public boolean getBoolean(String name) {
        return getString(name).equals("true");
    }

    /**
     * Returns the value of an integer flag. Unsigned values above {@link Long#MAX_VALUE} are
     * returned as negative numbers.
     */
    public long getLong(String name) {
        Value value = value(name);
        return value.flag().type() == FlagType.UINT
                ? Long.parseUnsignedLong(value.text())
                : Long.parseLong(value.text());
    }

    /** Returns the value of a duration flag. */
    public Duration getDuration(String name) {
        return GoFormat.parseDuration(getString(name));
    }

    /** Returns the elements of a list flag. */
    public List<String> getList(String name) {
        return value(name).list();
    }

    private Value value(String name) {
        Value value = values.get(name);
        if (value == null) throw new IllegalArgumentException("undefined flag --" + name);
        return value;
    }

    /** Returns a copy in which the flag is set to the given value. */
    public FlagValues with(Flag flag, String text) throws UsageException {
        Map<String, Value> newValues = new HashMap<>(values);
        newValues.put(flag.name(), parseValue(flag, text, null));
        return new FlagValues(newValues, arguments);
    }

    private static Value parseValue(Flag flag, String text, @Nullable Value previousValue)
            throws UsageException {
        try {
            FlagSpec.rejectCarriageReturn(text);
        } catch (InvalidValueException e) {
            // The value may be a password.
            throw new UsageException(
                    "invalid argument for --" + flag.name() + ": " + e.getMessage());
        }
        try {
            if (!flag.type().isList()) {
                return new Value(flag, flag.type().canonicalize(text), List.of(), true);
            }
            List<String> elements = new ArrayList<>();
            if (previousValue != null && previousValue.explicit()) {
                elements.addAll(previousValue.list());
            }
            elements.addAll(flag.type().parseList(text));
            return new Value(flag, "[" + String.join(",", elements) + "]", elements, true);
        } catch (InvalidValueException e) {
            String name =
                    flag.shorthand().isEmpty()
                            ? "--" + flag.name()
                            : "-" + flag.shorthand() + ", --" + flag.name();
            throw new UsageException(
                    "invalid argument "
                            + GoFormat.quote(text)
                            + " for "
                            + GoFormat.quote(name)
                            + " flag: "
                            + e.getMessage());
        }
    }

    /** Accumulates values during parsing. */
    static final class Builder {
        private final Map<String, Value> values = new HashMap<>();
        private final List<String> arguments = new ArrayList<>();

        Builder(Collection<Flag> flags) {
            for (Flag flag : flags) values.put(flag.name(), defaultValueOf(flag));
        }

        private static Value defaultValueOf(Flag flag) {
            if (!flag.type().isList()) {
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
