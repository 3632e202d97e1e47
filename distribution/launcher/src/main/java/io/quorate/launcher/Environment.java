package io.quorate.launcher;

import io.quorate.api.listener.ConfigException;
import io.quorate.api.text.BadValue;
import io.quorate.api.text.Redaction;
import io.quorate.cli.Variables;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Flags from {@code ETCD_} variables (EN-01 to EN-05). */
final class Environment {
    private static final String VERSION = "ETCD_VERSION";

    private Environment() {}

    /**
     * Sets the flags that the command line left alone. An empty variable counts as none.
     *
     * @throws ConfigException for a value that is not of its flag's type
     * @throws Shadowed when a variable is set whose flag is set too (EN-02)
     */
    static void apply(Map<String, String> environment, Values values, Log log) {
        String version = environment.getOrDefault(VERSION, "");
        if (!version.isEmpty()) {
            log.warn("cannot set special environment variable", "key", VERSION, "value", version);
        }
        Variables<Flag> variables =
                Variables.of(
                        environment,
                        "ETCD",
                        Flags.known(),
                        flag -> values.isSet(flag.name()),
                        Set.of(VERSION));
        List<String> bad = new ArrayList<>();
        variables.texts().forEach((flag, text) -> set(flag, text, values, log).ifPresent(bad::add));
        variables
                .unknown()
                // The value may be a password under a misspelled name.
                .forEach((name, value) ->
                        log.warn(
                                "unrecognized environment variable",
                                "environment-variable",
                                name + "=" + Redaction.MASK));
        variables
                .conflict()
                .ifPresent(name -> {
                    throw new Shadowed(name);
                });
        if (!bad.isEmpty()) throw new ConfigException(bad.getLast());
    }

    /** What is wrong with the text, or empty when the flag has it. */
    private static Optional<String> set(Flag flag, String text, Values values, Log log) {
        try {
            values.set(flag, text);
        } catch (BadValue e) {
            return Optional.of(
                    "invalid value \""
                            + flag.logged(text)
                            + "\" for "
                            + flag.variable()
                            + ": "
                            + e.getMessage());
        }
        log.info(
                "recognized and used environment variable",
                "variable-name",
                flag.variable(),
                "variable-value",
                flag.logged(text));
        return Optional.empty();
    }

    /** A variable and a flag that say the same thing, perhaps differently. */
    static final class Shadowed extends RuntimeException {
        private static final long serialVersionUID = 1;

        final String variable;

        Shadowed(String variable) {
            super(Variables.CONFLICT);
            this.variable = variable;
        }
    }
}
