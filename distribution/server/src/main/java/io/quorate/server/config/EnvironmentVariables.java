package io.quorate.server.config;

import static io.quorate.engine.settings.SecuritySettings.ROOT_PASSWORD;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Product;
import io.quorate.api.common.Redaction;
import io.quorate.cli.flag.FlagVariables;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.Setting.Trait;
import io.quorate.engine.settings.SettingCatalog;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Sets flags from {@code ETCD_*} environment variables. */
public final class EnvironmentVariables {
    private static final String PREFIX = Product.CURRENT.serverPrefix();
    private static final String VERSION_VARIABLE = PREFIX + "_VERSION";

    private EnvironmentVariables() {}

    /**
     * Returns the values with the variables of all other flags added. Empty variables are ignored,
     * unless their setting is {@link Trait#NEVER_EMPTY}.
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
                        PREFIX,
                        SettingCatalog.ACCEPTED,
                        values::isSet,
                        Set.of(
                                VERSION_VARIABLE,
                                Product.CURRENT.launcherVariable("JAVA_OPTS"),
                                Product.CURRENT.launcherVariable("AOT")));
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
        for (Setting<?> flag : SettingCatalog.ALL) {
            if (isForbiddenEmpty(environment, flag)) values = values.with(flag, "");
        }
        return values;
    }

    /** Bitnami's scripts export an empty password for a member without authentication. */
    private static boolean isForbiddenEmpty(Map<String, String> environment, Setting<?> flag) {
        return flag.has(Trait.NEVER_EMPTY)
                && !flag.equals(ROOT_PASSWORD)
                && "".equals(environment.get(variableName(flag)));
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
            if (text.isEmpty() && !isForbiddenEmpty(environment, flag)) continue;
            if (!filter.test(flag)) continue;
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
     * Returns the settings that unknown variables name, by a former name or with a typo. Other
     * unknown variables are common, because Kubernetes and start scripts use the same prefix.
     */
    static List<IgnoredSetting> findIgnored(Map<String, String> environment) {
        List<IgnoredSetting> ignored = new ArrayList<>();
        new TreeMap<>(environment)
                .forEach((variable, text) -> {
                    if (!variable.startsWith(PREFIX + "_")) return;
                    String name =
                            variable.substring(PREFIX.length() + 1)
                                    .toLowerCase(Locale.ROOT)
                                    .replace('_', '-');
                    // The scripts of Bitnami's image write ETCD_CFG_* into a configuration file.
                    SettingNames.identify(name.replaceFirst("^cfg-", ""))
                            .filter(setting -> !variable.equals(variableName(setting)))
                            .ifPresent(
                                    setting -> ignored.add(ignored(variable, name, setting, text)));
                });
        return ignored;
    }

    private static IgnoredSetting ignored(
            String variable, String name, Setting<?> setting, String text) {
        if (setting.formerNames().containsKey(name)) {
            return new IgnoredSetting(
                    setting,
                    text,
                    "%s would be ignored, because etcd has replaced it with %s; rename it, or unset it"
                            .formatted(variable, variableName(setting)));
        }
        // A start script may compute the flag from a variable of its own.
        return new IgnoredSetting(
                setting,
                text,
                /* isReplaceable= */ true,
                "unknown variable %s; did you mean %s? Otherwise, unset it"
                        .formatted(variable, variableName(setting)));
    }

    /** Returns {@code ETCD_} followed by the name of a flag in upper snake case. */
    public static String variableName(Setting<?> flag) {
        return FlagVariables.variableName(PREFIX, flag.name());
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
