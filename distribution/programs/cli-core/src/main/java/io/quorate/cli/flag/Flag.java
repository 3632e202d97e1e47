package io.quorate.cli.flag;

import java.util.List;

/**
 * A flag of a command.
 *
 * @param name what stands after {@code --}
 * @param shorthand the letter after {@code -}, or an empty text
 * @param type what values it takes
 * @param defaultValue the value when it is not given, as its text
 * @param usage one line for the help
 * @param choices what the shell completes as its value; may be empty
 * @param hidden whether the help leaves it out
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

    /** A flag without a letter or choices. */
    public static Flag of(String name, FlagType type, String defaultValue, String usage) {
        return new Flag(name, "", type, defaultValue, usage, List.of(), false);
    }

    /** A text that is empty when not given. */
    public static Flag string(String name, String usage) {
        return of(name, FlagType.STRING, "", usage);
    }

    /** A switch that is off when not given. */
    public static Flag bool(String name, String usage) {
        return of(name, FlagType.BOOL, "false", usage);
    }

    /** A whole number that is 0 when not given. */
    public static Flag integer(String name, String usage) {
        return of(name, FlagType.INT, "0", usage);
    }

    /** The same flag with a letter. */
    public Flag withShorthand(String value) {
        return new Flag(name, value, type, defaultValue, usage, choices, hidden);
    }

    /** The same flag with values for the shell to complete. */
    public Flag withChoices(String... values) {
        return new Flag(name, shorthand, type, defaultValue, usage, List.of(values), hidden);
    }

    /** The same flag, left out of the help or shown. */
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
