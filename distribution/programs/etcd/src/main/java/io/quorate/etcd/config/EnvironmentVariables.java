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

/** Sets flags from {@code ETCD_*} environment variables. */
public final class EnvironmentVariables {
    private static final String VERSION_VARIABLE = "ETCD_VERSION";

    private EnvironmentVariables() {}

    /**
     * Sets the flags that are not set on the command line. Empty variables are ignored.
     *
     * @throws ConfigException if a value is invalid for its flag
     * @throws ShadowedVariableException if both a variable and its flag are set
     */
    public static void apply(Map<String, String> environment, ParsedFlags values, Log log) {
        String version = environment.getOrDefault(VERSION_VARIABLE, "");
        if (!version.isEmpty()) {
            log.warn(
                    "cannot set special environment variable",
                    "key",
                    VERSION_VARIABLE,
                    "value",
                    version);
        }
        FlagVariables<ServerFlag> variables =
                FlagVariables.of(
                        environment,
                        "ETCD",
                        ServerFlags.allIncludingIgnored(),
                        flag -> values.isSet(flag.name()),
                        Set.of(VERSION_VARIABLE));
        List<String> errors = new ArrayList<>();
        variables
                .values()
                .forEach(
                        (flag, text) -> trySetFlag(flag, text, values, log).ifPresent(errors::add));
        variables
                .unknownVariables()
                // The value may be a password under a misspelled name.
                .forEach((name, value) ->
                        log.warn(
                                "unrecognized environment variable",
                                "environment-variable",
                                name + "=" + Redaction.MASK));
        variables
                .conflictingVariable()
                .ifPresent(name -> {
                    throw new ShadowedVariableException(name);
                });
        if (!errors.isEmpty()) throw new ConfigException(errors.getLast());
    }

    /** Sets a flag. Returns an error message if the value is invalid, otherwise empty. */
    private static Optional<String> trySetFlag(
            ServerFlag flag, String text, ParsedFlags values, Log log) {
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

    /** Thrown when an option is set both as an environment variable and as a flag. */
    public static final class ShadowedVariableException extends RuntimeException {
        private static final long serialVersionUID = 1;

        public final String variableName;

        ShadowedVariableException(String variableName) {
            super(FlagVariables.CONFLICT_MESSAGE);
            this.variableName = variableName;
        }
    }
}
