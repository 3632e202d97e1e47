package io.quorate.engine.settings;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.FlagSpec;
import io.quorate.api.common.Redaction;

import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The declaration of a setting, and the key with which its value is read from a {@link
 * Configuration}. The flag, the environment variable, the key in the configuration file, the help
 * text and the reference documentation are all derived from it. Immutable.
 *
 * @param <T> the type of the value
 */
public final class Setting<T> implements FlagSpec {
    private static final String MASK = Redaction.MASK;

    private final String name;
    private final SettingType type;
    private final String defaultValue;
    private final String displayedDefault;
    private final Support support;
    private final Set<Trait> traits;
    private final Map<String, String> formerNames;
    private final Predicate<Configuration> isImplied;
    private final String help;
    private final String note;
    private final BiFunction<List<String>, Configuration, T> reader;
    private final Predicate<Configuration> isUsed;
    private final BiConsumer<T, Configuration> checks;

    private Setting(Builder<T> builder, String help, String note) {
        this.name = builder.name;
        this.type = builder.type;
        this.defaultValue = builder.defaultValue;
        this.displayedDefault = builder.displayedDefault;
        this.support = builder.support;
        this.traits = Set.copyOf(builder.traits);
        this.formerNames = Map.copyOf(builder.formerNames);
        this.isImplied = builder.isImplied;
        this.help = help;
        this.note = note;
        this.reader = builder.reader;
        this.isUsed = builder.isUsed;
        this.checks = builder.checks;
    }

    @Override
    public String name() {
        return name;
    }

    public SettingType type() {
        return type;
    }

    /** Returns the default in command-line syntax. */
    public String defaultValue() {
        return defaultValue;
    }

    /** Returns the default as the help text shows it. */
    public String displayedDefault() {
        return displayedDefault;
    }

    public Support support() {
        return support;
    }

    public boolean has(Trait trait) {
        return traits.contains(trait);
    }

    /**
     * Returns whether a member must not start while it ignores this setting. A setting is critical
     * unless it is declared as {@link Trait#IGNORABLE}, or has no effect in any case.
     */
    public boolean isCritical() {
        return support == Support.SUPPORTED && !has(Trait.IGNORABLE);
    }

    /** Returns the names that etcd has removed for this setting, each with advice for its users. */
    public Map<String, String> formerNames() {
        return formerNames;
    }

    /** Returns whether other settings already do what this one would ask for. */
    public boolean isImpliedBy(Configuration configuration) {
        return isImplied.test(configuration);
    }

    /** Returns a one-sentence description. */
    public String help() {
        return help;
    }

    /** Returns further details, such as the reason why the setting has no effect; may be empty. */
    public String note() {
        return note;
    }

    @Override
    public boolean isBoolean() {
        return type == SettingType.BOOL || type == SettingType.IGNORED;
    }

    @Override
    public void validate(String text) {
        FlagSpec.rejectCarriageReturn(text);
        type.canonicalize(text);
    }

    /** Returns whether a value equals the default, in any spelling. */
    public boolean isDefault(String text) {
        return type.canonicalize(text).equals(type.canonicalize(defaultValue));
    }

    @Override
    public String redact(String text) {
        return switch (type) {
            case PASSWORD -> text.isEmpty() ? text : MASK;
            case USER -> maskAfter(text, ':');
            // Only the plugin knows which of its settings are secret, so mask them all.
            case SETTINGS -> text.isEmpty() || text.contains("=") ? maskAfter(text, '=') : MASK;
            default ->
                    has(Trait.SCHEMELESS_ADDRESS) && text.contains("@")
                            ? MASK + text.substring(text.lastIndexOf('@'))
                            : Redaction.maskUrlCredentials(text);
        };
    }

    /** Returns the value as an HTTP endpoint may expose it. Redacts more than {@link #redact}. */
    public String redactForHttp(String text) {
        return has(Trait.BOOTSTRAP_TOKEN) || type == SettingType.IGNORED ? MASK : redact(text);
    }

    private static String maskAfter(String text, char delimiter) {
        int end = text.indexOf(delimiter) + 1;
        return end == 0 ? text : text.substring(0, end) + MASK;
    }

    /** Converts the texts that a configuration has for this setting to its value. */
    T read(List<String> texts, Configuration configuration) {
        return reader.apply(texts, configuration);
    }

    /** Implements {@link Configuration#validate(Setting...)}. */
    void check(Configuration configuration) {
        if (isUsed.test(configuration)) checks.accept(configuration.get(this), configuration);
    }

    /** Returns the flag, with its dashes, as error messages name it. */
    @Override
    public String toString() {
        return "--" + name;
    }

    /** How this release handles a flag. */
    public enum Support {
        /** The flag is implemented. */
        SUPPORTED("supported"),
        /** Any valid value is accepted but has no effect. The flag's note gives the reason. */
        NO_EFFECT("accepted, no effect"),
        /** Only the default value is accepted. */
        DEFAULT_ONLY("default only");

        private final String title;

        Support(String title) {
            this.title = title;
        }

        /** Describes the level in the reference documentation. */
        public String title() {
            return title;
        }
    }

    /** Optional properties of a setting. */
    public enum Trait {
        /**
         * As in etcd, the setting may be dropped with a warning: if it is misspelled, or set beside
         * a configuration file. Its loss is obvious, only affects tuning, or protects more.
         */
        IGNORABLE,
        /**
         * Any value serves the setting's purpose, so another value may take the place of this one.
         */
        REPLACEABLE,
        /**
         * The setting has a clear meaning on its own, so its flag or variable applies beside a
         * configuration file that does not set it.
         */
        APPLIES_BESIDE_FILE,
        /**
         * An empty value must reach the server, because the default would split the cluster, open a
         * port, admit more callers, or delete history.
         */
        EMPTY_IS_NOT_ABSENT,
        /**
         * An empty value is an error, also in a variable. A template with an unset variable must
         * not turn the setting off.
         */
        NEVER_EMPTY,
        /**
         * The value is enough to join a cluster that is bootstrapping. It is logged, as in etcd,
         * but never exposed over HTTP.
         */
        BOOTSTRAP_TOKEN,
        /**
         * URL redaction would miss credentials in the value, so everything before the last
         * {@code @} is masked.
         */
        SCHEMELESS_ADDRESS,
        /** The setting is not a key of the configuration file. */
        COMMAND_LINE_ONLY,
        /**
         * etcd 3.5 or 3.6 had the flag with the prefix {@code experimental-}, which still works.
         */
        FORMERLY_EXPERIMENTAL
    }

    /** A declaration in progress. {@link Section} starts it, and {@link #help} completes it. */
    static final class Builder<T> {
        private final Consumer<Setting<?>> section;
        private final String name;
        private final SettingType type;
        private final String defaultValue;
        private final BiFunction<List<String>, Configuration, T> reader;
        private final Set<Trait> traits = EnumSet.noneOf(Trait.class);
        private final Map<String, String> formerNames = new HashMap<>();
        private Predicate<Configuration> isImplied = _ -> false;
        private String displayedDefault;
        private Support support = Support.SUPPORTED;
        private Predicate<Configuration> isUsed = _ -> true;
        private BiConsumer<T, Configuration> checks = (_, _) -> {};

        Builder(
                Consumer<Setting<?>> section,
                String name,
                SettingType type,
                String defaultValue,
                BiFunction<List<String>, Configuration, T> reader) {
            this.section = section;
            this.name = name;
            this.type = type;
            this.defaultValue = defaultValue;
            this.displayedDefault = defaultValue;
            this.reader = reader;
        }

        /** Converts the value. Conversions must precede all other calls. */
        <U> Builder<U> map(Function<T, U> conversion) {
            return derive((value, _) -> conversion.apply(value));
        }

        /**
         * Converts a value whose meaning depends on other settings. The conversion may reject it
         * with an {@link IllegalArgumentException}, whose message is shown to the operator.
         */
        <U> Builder<U> derive(BiFunction<T, Configuration, U> conversion) {
            return new Builder<>(
                    section,
                    name,
                    type,
                    defaultValue,
                    (texts, config) -> conversion.apply(reader.apply(texts, config), config));
        }

        Builder<T> displayedDefault(String text) {
            displayedDefault = text;
            return this;
        }

        Builder<T> support(Support level) {
            support = level;
            return this;
        }

        Builder<T> trait(Trait trait) {
            traits.add(trait);
            return this;
        }

        /** Declares a name that etcd has removed, and what its users should write instead. */
        Builder<T> formerly(String formerName, String advice) {
            formerNames.put(formerName, advice);
            return this;
        }

        /** Declares when the setting would add nothing to the others. */
        Builder<T> impliedIf(Predicate<Configuration> condition) {
            isImplied = condition;
            return this;
        }

        /** Skips validation unless a condition holds, typically that a feature is enabled. */
        Builder<T> usedIf(Predicate<Configuration> condition) {
            isUsed = condition;
            return this;
        }

        /** Adds a check that throws {@link ConfigException}. It may read other settings. */
        Builder<T> check(BiConsumer<T, Configuration> check) {
            checks = checks.andThen(check);
            return this;
        }

        /**
         * Adds a condition for valid values.
         *
         * @param problem follows the flag in the error message; {@code %s} stands for the value
         */
        Builder<T> require(Predicate<T> condition, String problem) {
            return check((value, _) -> {
                if (condition.test(value)) return;
                throw new ConfigException("--" + name + " " + problem.formatted(value));
            });
        }

        /** Completes the declaration, and adds it to its section. */
        Setting<T> help(String help) {
            return help(help, "");
        }

        /** Like {@link #help(String)}, with a {@linkplain Setting#note note}. */
        Setting<T> help(String help, String note) {
            var setting = new Setting<>(this, help, note);
            section.accept(setting);
            return setting;
        }
    }
}
