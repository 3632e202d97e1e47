package io.quorate.etcd.config;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Redaction;
import io.quorate.api.http.server.ConfigException;
import io.quorate.cli.flag.FlagVariables;
import io.quorate.etcd.flags.ParsedFlags;
import io.quorate.etcd.flags.ServerFlag;
import io.quorate.etcd.flags.ServerFlags;
import io.quorate.etcd.logging.Log;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Flags from {@code ETCD_} variables (EN-01 to EN-05). */
public final class EnvironmentVariables {
    private static final String VERSION = "ETCD_VERSION";

    private EnvironmentVariables() {}

    /**
     * Sets the flags that the command line left alone. An empty variable counts as none.
     *
     * @throws ConfigException for a value that is not of its flag's type
     * @throws ShadowedVariableException when a variable is set whose flag is set too (EN-02)
     */
    public static void apply(Map<String, String> environment, ParsedFlags values, Log log) {
        String version = environment.getOrDefault(VERSION, "");
        if (!version.isEmpty()) {
            log.warn("cannot set special environment variable", "key", VERSION, "value", version);
        }
        FlagVariables<ServerFlag> variables =
                FlagVariables.of(
                        environment,
                        "ETCD",
                        ServerFlags.known(),
                        flag -> values.isSet(flag.name()),
                        Set.of(VERSION));
        List<String> errors = new ArrayList<>();
        variables
                .values()
                .forEach((flag, text) -> set(flag, text, values, log).ifPresent(errors::add));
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
                    throw new ShadowedVariableException(name);
                });
        if (!errors.isEmpty()) throw new ConfigException(errors.getLast());
    }

    /** What is wrong with the text, or empty when the flag has it. */
    private static Optional<String> set(ServerFlag flag, String text, ParsedFlags values, Log log) {
        try {
            values.set(flag, text);
        } catch (InvalidValueException e) {
            return Optional.of(
                    "invalid value \""
                            + flag.redact(text)
                            + "\" for "
                            + flag.environmentVariable()
                            + ": "
                            + e.getMessage());
        }
        log.info(
                "recognized and used environment variable",
                "variable-name",
                flag.environmentVariable(),
                "variable-value",
                flag.redact(text));
        return Optional.empty();
    }

    /** A variable and a flag that say the same thing, perhaps differently. */
    public static final class ShadowedVariableException extends RuntimeException {
        private static final long serialVersionUID = 1;

        public final String variable;

        ShadowedVariableException(String variable) {
            super(FlagVariables.CONFLICT_MESSAGE);
            this.variable = variable;
        }
    }
}
