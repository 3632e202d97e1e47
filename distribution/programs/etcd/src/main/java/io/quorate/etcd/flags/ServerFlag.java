package io.quorate.etcd.flags;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.Redaction;
import io.quorate.api.http.server.ConfigException;
import io.quorate.cli.flag.FlagSpec;
import io.quorate.cli.flag.FlagVariables;
import io.quorate.etcd.format.GoDurations;
import io.quorate.etcd.logging.Log;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * One flag of {@code etcd}, with everything that is known about it: the command line, the
 * environment, the configuration file, the help and the manual all read this.
 *
 * @param name without dashes
 * @param section heading in the help
 * @param type what values look like
 * @param defaultValue the default, as text; for switches {@code true} or {@code false}
 * @param displayedDefault the default as the help shows it, when that differs
 * @param support what this release does with it
 * @param help one sentence in our words
 * @param note what a reader must know on top: why a value is harmless, or which rule applies
 */
public record ServerFlag(
        String name,
        Section section,
        Type type,
        String defaultValue,
        String displayedDefault,
        Support support,
        String help,
        String note)
        implements FlagSpec {
    private static final String MASK = Redaction.MASK;

    /**
     * Their values admit a stranger to a new cluster. They are logged, as by etcd, but not served.
     */
    private static final Set<String> BOOTSTRAP_TOKEN_FLAGS =
            Set.of("discovery", "discovery-token", "initial-cluster-token");

    /** They take addresses without a scheme, where credentials have no delimiter before them. */
    private static final Set<String> SCHEMELESS_ADDRESS_FLAGS =
            Set.of("discovery-proxy", "discovery-endpoints");

    /**
     * @param displayedDefault empty when the help shows the default as it is
     */
    static ServerFlag of(
            String name,
            Section section,
            Type type,
            String defaultValue,
            String displayedDefault,
            Support support,
            String help,
            String note) {
        return new ServerFlag(
                name,
                section,
                type,
                defaultValue,
                displayedDefault.isEmpty() ? defaultValue : displayedDefault,
                support,
                help,
                note);
    }

    /** {@code ETCD_} and the name in capitals (EN-01). */
    public String environmentVariable() {
        return FlagVariables.variableName("ETCD", name);
    }

    @Override
    public boolean isBoolean() {
        return type.isSwitch();
    }

    @Override
    public void validate(String text) {
        type.canonicalize(text);
    }

    /** Whether a text stands for the default value, however it is written. */
    public boolean isDefault(String text) {
        return type.canonicalize(text).equals(type.canonicalize(defaultValue));
    }

    @Override
    public String redact(String text) {
        return switch (type) {
            case PASSWORD -> text.isEmpty() ? text : MASK;
            case USER -> maskAfter(text, ':');
            // Which of its settings are secrets is known to the plugin alone.
            case SETTINGS -> text.isEmpty() || text.contains("=") ? maskAfter(text, '=') : MASK;
            default ->
                    SCHEMELESS_ADDRESS_FLAGS.contains(name) && text.contains("@")
                            ? MASK + text.substring(text.lastIndexOf('@'))
                            : Redaction.maskUrlCredentials(text);
        };
    }

    /** Returns the value as an HTTP endpoint may show it, which is less than {@link #redact}. */
    public String redactForHttp(String text) {
        return BOOTSTRAP_TOKEN_FLAGS.contains(name) || type == Type.IGNORED ? MASK : redact(text);
    }

    private static String maskAfter(String text, char delimiter) {
        int end = text.indexOf(delimiter) + 1;
        return end == 0 ? text : text.substring(0, end) + MASK;
    }

    /** Headings of the help, in its order. */
    public enum Section {
        MEMBER("Member"),
        CLUSTERING("Clustering"),
        SECURITY("Security"),
        AUTH("Auth"),
        MONITORING("Profiling and Monitoring"),
        LOGGING("Logging"),
        TRACING("Distributed tracing"),
        FEATURES("Features"),
        UNSAFE("Unsafe feature"),
        LEGACY("Of etcd 3.6 and older"),
        STORAGE("Storage and plugins (Quorate)"),
        POLICY("Audit log and limits (Quorate)"),
        CONSOLE("Console (Quorate)");

        final String title;

        Section(String title) {
            this.title = title;
        }
    }

    /** What this release does with a flag. */
    public enum Support {
        /** It has its effect. */
        SUPPORTED("works"),
        /** Every valid value is taken and none is missed: the note says why. */
        NO_EFFECT("accepted, no effect"),
        /** Only the default is taken. */
        DEFAULT_ONLY("default only");

        final String title;

        Support(String title) {
            this.title = title;
        }
    }

    /** Kinds of values. Each refuses bad text with Go's or etcd's words. */
    public enum Type {
        STRING("text"),
        PASSWORD("text"),
        USER("name or name:password"),
        BOOL("true or false") {
            @Override
            String canonicalize(String text) {
                return withShortError(() -> GoFormat.parseBool(text));
            }
        },
        UNSIGNED("whole number, not negative") {
            @Override
            String canonicalize(String text) {
                return withShortError(() -> GoFormat.parseUint(text, 0, 63));
            }
        },
        UNSIGNED_32("whole number up to 4294967295") {
            @Override
            String canonicalize(String text) {
                return String.valueOf(GoFormat.parseUint(text, 0, 32));
            }
        },
        INTEGER("whole number") {
            @Override
            String canonicalize(String text) {
                return withShortError(() -> GoFormat.parseInt(text, 0));
            }
        },
        DURATION("duration such as 100ms, 5s, 1h") {
            @Override
            String canonicalize(String text) {
                return text.isEmpty()
                        ? "0s"
                        : withShortError(() -> GoDurations.format(GoDurations.parse(text)));
            }
        },
        URLS("URLs, comma-separated") {
            @Override
            String canonicalize(String text) {
                return urls(text);
            }
        },
        ORIGINS("URLs or *, comma-separated") {
            @Override
            String canonicalize(String text) {
                return text.equals("*") ? text : urls(text);
            }
        },
        /** Several texts in one, both on the command line and in the file. */
        COMMA_SEPARATED("texts, comma-separated"),
        /** Several texts: commas on the command line, a YAML list in the file. */
        LIST("texts, comma-separated"),
        CLUSTER_STATE("new or existing") {
            @Override
            String canonicalize(String text) {
                return oneOf(text, "new", "existing");
            }
        },
        DISCOVERY_FALLBACK("exit or proxy") {
            @Override
            String canonicalize(String text) {
                return oneOf(text, "exit", "proxy");
            }
        },
        V2_DEPRECATION("phase") {
            private static final Set<String> PHASES =
                    Set.of("write-only", "write-only-skip-check", "write-only-drop-data", "gone");

            @Override
            String canonicalize(String text) {
                for (String phase : text.split(",", -1)) {
                    if (!PHASES.contains(phase)) {
                        throw new InvalidValueException("invalid value \"" + phase + "\"");
                    }
                }
                return text;
            }
        },
        LOG_LEVEL("level") {
            @Override
            String canonicalize(String text) {
                try {
                    return Log.Level.parse(text).name();
                } catch (ConfigException e) {
                    throw new InvalidValueException(e.getMessage());
                }
            }
        },
        FEATURE_GATES("pairs such as A=true,B=false") {
            @Override
            String canonicalize(String text) {
                return FeatureGates.normalize(text);
            }
        },
        /** May be repeated; the file has a map of maps. */
        SETTINGS("plugin.key=value, repeatable") {
            @Override
            String canonicalize(String text) {
                int dot = text.indexOf('.');
                int equals = text.indexOf('=');
                if (!text.isEmpty() && (dot < 1 || equals < dot + 2)) {
                    throw new InvalidValueException("must be plugin.key=value");
                }
                return text;
            }
        },
        /** Flags of releases long gone: any value is taken, with a warning (FX-07). */
        IGNORED("anything");

        /** For the manual. */
        final String description;

        Type(String description) {
            this.description = description;
        }

        /**
         * One text for all texts that mean the same; throws {@link InvalidValueException} for bad
         * ones.
         */
        String canonicalize(String text) {
            return text;
        }

        /** Whether {@code -flag} alone means {@code -flag=true}. */
        boolean isSwitch() {
            return this == BOOL || this == IGNORED;
        }

        /** As Go's {@code flag} package, which says less than what it calls. */
        private static String withShortError(Supplier<Object> value) {
            try {
                return value.get().toString();
            } catch (InvalidValueException e) {
                throw new InvalidValueException(
                        e.isOutOfRange() ? "value out of range" : "parse error");
            }
        }

        private static String urls(String text) {
            return String.join(",", MemberUrl.toStrings(MemberUrl.parseList(text)));
        }

        private static String oneOf(String text, String... choices) {
            List<String> allowed = Arrays.asList(choices);
            if (!allowed.contains(text)) throw new InvalidValueException("invalid value");
            return text;
        }
    }
}
