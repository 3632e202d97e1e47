package io.quorate.cli.flag;

import io.quorate.api.common.FlagSpec;

import java.util.List;

/**
 * An immutable flag definition.
 *
 * @param name the long name, without {@code --}
 * @param shorthand the short name, without {@code -}, or empty
 * @param type the value type
 * @param defaultValue the default value in command-line syntax
 * @param usage the one-line help text
 * @param choices the values that shell completion offers; may be empty
 * @param hidden whether the help omits the flag
 */
public record Flag(
        String name,
        String shorthand,
        FlagType type,
        String defaultValue,
        String usage,
        List<String> choices,
        boolean hidden)
        implements FlagSpec {

    /** Creates a flag without a shorthand or choices. */
    public static Flag of(String name, FlagType type, String defaultValue, String usage) {
        return new Flag(name, "", type, defaultValue, usage, List.of(), false);
    }

    /** Creates a string flag that defaults to the empty string. */
    public static Flag string(String name, String usage) {
        return of(name, FlagType.STRING, "", usage);
    }

    /** Creates a boolean flag that defaults to false. */
    public static Flag bool(String name, String usage) {
        return of(name, FlagType.BOOL, "false", usage);
    }

    /** Creates an integer flag that defaults to 0. */
    public static Flag integer(String name, String usage) {
        return of(name, FlagType.INT, "0", usage);
    }

    /** Returns a copy with a short name. */
    public Flag withShorthand(String value) {
        return new Flag(name, value, type, defaultValue, usage, choices, hidden);
    }

    /** Returns a copy with values for shell completion. */
    public Flag withChoices(String... values) {
        return new Flag(name, shorthand, type, defaultValue, usage, List.of(values), hidden);
    }

    /** Returns a copy that is hidden from or shown in the help. */
    public Flag withHidden(boolean value) {
        return new Flag(name, shorthand, type, defaultValue, usage, choices, value);
    }

    @Override
    public boolean isBoolean() {
        return type == FlagType.BOOL;
    }

    @Override
    public void validate(String text) {
        type.canonicalize(text);
    }
}
