package io.quorate.server.config;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Redaction;
import io.quorate.cli.flag.FlagVariables;
import io.quorate.engine.node.settings.Configuration;
import io.quorate.engine.node.settings.Setting;
import io.quorate.engine.node.settings.SettingCatalog;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Sets flags from {@code ETCD_*} environment variables. */
public final class EnvironmentVariables {
    private static final String VERSION_VARIABLE = "ETCD_VERSION";

    private EnvironmentVariables() {}

    /**
     * Returns the values with the variables of all other flags added. Empty variables are ignored.
     *
     * @throws ConfigException if a value is invalid for its flag
     * @throws ShadowedVariableException if both a variable and its flag are set
     */
    public static Configuration apply(
            Map<String, String> environment, Configuration values, ConfigLog log) {
        String version = environment.getOrDefault(VERSION_VARIABLE, "");
        if (!version.isEmpty()) {
            log.warn(
                    "cannot set special environment variable",
                    "key",
                    VERSION_VARIABLE,
                    "value",
                    version);
        }
        FlagVariables<Setting<?>> variables =
                FlagVariables.of(
                        environment,
                        "ETCD",
                        SettingCatalog.ACCEPTED,
                        values::isSet,
                        Set.of(VERSION_VARIABLE));
        List<String> errors = new ArrayList<>();
        for (var variable : variables.values().entrySet()) {
            String name = variableName(variable.getKey());
            String redacted = variable.getKey().redact(variable.getValue());
            try {
                values = values.with(variable.getKey(), variable.getValue());
                log.info(
                        "recognized and used environment variable",
                        "variable-name",
                        name,
                        "variable-value",
                        redacted);
            } catch (InvalidValueException e) {
                errors.add(
                        "invalid value \"" + redacted + "\" for " + name + ": " + e.getMessage());
            }
        }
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
        return values;
    }

    /** Returns {@code ETCD_} followed by the name of a flag in upper snake case. */
    public static String variableName(Setting<?> flag) {
        return FlagVariables.variableName("ETCD", flag.name());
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
