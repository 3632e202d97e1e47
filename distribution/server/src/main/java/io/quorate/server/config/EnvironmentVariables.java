package io.quorate.server.config;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Redaction;
import io.quorate.cli.flag.FlagVariables;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.spi.plugin.ClosestMatch;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Sets flags from {@code ETCD_*} environment variables. */
public final class EnvironmentVariables {
    private static final String VERSION_VARIABLE = "ETCD_VERSION";

    /**
     * Near misses that Bitnami's scripts set, or Kubernetes for a Service such as etcd-discovery.
     */
    private static final Pattern FOREIGN_VARIABLE = Pattern.compile("ETCD_(CONF_FILE|.*_PORT)");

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
                errors.add(describeInvalid(variable.getKey(), variable.getValue(), e));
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

    /**
     * Returns the values of the variables of some settings.
     *
     * @throws ConfigException if one is invalid
     */
    static Configuration read(Map<String, String> environment, Predicate<Setting<?>> filter) {
        Configuration values = Configuration.DEFAULT;
        for (Setting<?> flag : SettingCatalog.ALL) {
            String text = environment.getOrDefault(variableName(flag), "");
            if (text.isEmpty() || !filter.test(flag)) continue;
            try {
                values = values.with(flag, text);
            } catch (InvalidValueException e) {
                throw new ConfigException(describeInvalid(flag, text, e), e);
            }
        }
        return values;
    }

    private static String describeInvalid(Setting<?> flag, String text, InvalidValueException e) {
        return "invalid value \"%s\" for %s: %s"
                .formatted(flag.redact(text), variableName(flag), e.getMessage());
    }

    /**
     * Rejects a near miss of the variable of one of the {@link CriticalSettings}, unless that
     * setting is given too. Other unknown variables are common, because Kubernetes and start
     * scripts use the same prefix.
     */
    static void rejectMisspelt(Map<String, String> environment, Configuration flags) {
        environment.forEach((variable, value) -> {
            if (!variable.startsWith("ETCD_") || value.isEmpty()) return;
            if (FOREIGN_VARIABLE.matcher(variable).matches()) return;
            String name = variable.substring(5).toLowerCase(Locale.ROOT).replace('_', '-');
            if (SettingCatalog.find(name).isPresent()) return;
            ClosestMatch.find(name, SettingCatalog.ALL.stream().map(Setting::name).toList())
                    .map(SettingCatalog::get)
                    .filter(CriticalSettings::contains)
                    .filter(correct -> !flags.isSet(correct))
                    .map(EnvironmentVariables::variableName)
                    .filter(correct -> !environment.containsKey(correct))
                    .ifPresent(correct -> {
                        throw new ConfigException(
                                "unknown variable %s; did you mean %s? Otherwise, unset it"
                                        .formatted(variable, correct));
                    });
        });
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
