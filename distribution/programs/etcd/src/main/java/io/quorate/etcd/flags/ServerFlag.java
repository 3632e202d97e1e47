package io.quorate.etcd.flags;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.Redaction;
import io.quorate.api.http.server.ConfigException;
import io.quorate.cli.flag.FlagSpec;
import io.quorate.cli.flag.FlagVariables;
import io.quorate.etcd.format.GoDurations;
import io.quorate.etcd.format.MemorySizes;
import io.quorate.etcd.logging.Log;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The definition of one {@code etcd} flag. The command line, environment variables, configuration
 * file, help text and reference documentation are all derived from it.
 *
 * @param name the name, without leading dashes
 * @param section the heading in the help text
 * @param type the value type
 * @param defaultValue the default as a string; {@code true} or {@code false} for boolean flags
 * @param displayedDefault the default as shown in the help text
 * @param support how this release handles the flag
 * @param help a one-sentence description
 * @param note further details, such as constraints or the reason why the flag has no effect; may be
 *     empty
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
     * Flags whose value is enough to join a cluster that is bootstrapping. The values are logged,
     * as in etcd, but never exposed over HTTP.
     */
    private static final Set<String> BOOTSTRAP_TOKEN_FLAGS =
            Set.of("discovery", "discovery-token", "initial-cluster-token");

    /**
     * Flags that accept addresses without a scheme. URL redaction would miss credentials in such
     * addresses, so everything before the last {@code @} is masked.
     */
    private static final Set<String> SCHEMELESS_ADDRESS_FLAGS =
            Set.of("discovery-proxy", "discovery-endpoints");

    /**
     * Creates a flag.
     *
     * @param displayedDefault empty to show {@code defaultValue} in the help text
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

    /**
     * Returns the name of the environment variable: {@code ETCD_} followed by the flag name in
     * upper snake case.
     */
    public String environmentVariable() {
        return FlagVariables.variableName("ETCD", name);
    }

    @Override
    public boolean isBoolean() {
        return type.isBooleanFlag();
    }

    @Override
    public void validate(String text) {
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
                    SCHEMELESS_ADDRESS_FLAGS.contains(name) && text.contains("@")
                            ? MASK + text.substring(text.lastIndexOf('@'))
                            : Redaction.maskUrlCredentials(text);
        };
    }

    /** Returns the value as an HTTP endpoint may expose it. Redacts more than {@link #redact}. */
    public String redactForHttp(String text) {
        return BOOTSTRAP_TOKEN_FLAGS.contains(name) || type == Type.IGNORED ? MASK : redact(text);
    }

    private static String maskAfter(String text, char delimiter) {
        int end = text.indexOf(delimiter) + 1;
        return end == 0 ? text : text.substring(0, end) + MASK;
    }

    /** Headings of the help text, in order. */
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
        LEGACY("Legacy (etcd 3.6 and earlier)"),
        STORAGE("Storage and plugins (Quorate)"),
        EXTERNAL_AUTH("Authentication plugins (Quorate)"),
        ADMISSION("Admission plugins (Quorate)"),
        BACKUP("Continuous backup (Quorate)"),
        MEMORY("Memory (Quorate)"),
        POLICY("Audit logging and rate limits (Quorate)"),
        CONSOLE("Console (Quorate)");

        final String title;

        Section(String title) {
            this.title = title;
        }
    }

    /** How this release handles a flag. */
    public enum Support {
        /** The flag is implemented. */
        SUPPORTED("supported"),
        /** Any valid value is accepted but has no effect. The flag's note gives the reason. */
        NO_EFFECT("accepted, no effect"),
        /** Only the default value is accepted. */
        DEFAULT_ONLY("default only");

        final String title;

        Support(String title) {
            this.title = title;
        }
    }

    /**
     * Value types. Each rejects invalid input with the message of Go or etcd, or one that starts
     * with it.
     */
    public enum Type {
        STRING("string"),
        PASSWORD("string"),
        USER("name or name:password"),
        BOOL("true or false") {
            @Override
            String canonicalize(String text) {
                return parseWithShortError(() -> GoFormat.parseBool(text));
            }
        },
        UNSIGNED("non-negative integer") {
            @Override
            String canonicalize(String text) {
                return parseWithShortError(() -> GoFormat.parseUint(text, 0, 63));
            }
        },
        UNSIGNED_32("integer from 0 to 4294967295") {
            @Override
            String canonicalize(String text) {
                return String.valueOf(GoFormat.parseUint(text, 0, 32));
            }
        },
        INTEGER("integer") {
            @Override
            String canonicalize(String text) {
                return parseWithShortError(() -> GoFormat.parseInt(text, 0));
            }
        },
        SIZE("size such as 512MiB or 2GiB") {
            @Override
            String canonicalize(String text) {
                long bytes = MemorySizes.parse(text);
                // No flag accepts so little, so a bare number lacks its unit.
                if (bytes == 0 || bytes >= 1 << 20) return String.valueOf(bytes);
                throw new InvalidValueException(
                        text.equals(String.valueOf(bytes))
                                ? "the unit is missing, so this is %1$s bytes; write %1$s%2$s"
                                        .formatted(text, bytes < 128 ? "GiB" : "MiB")
                                : "too small; write a size such as 512MiB");
            }
        },
        DURATION("duration such as 100ms, 5s, 1h") {
            @Override
            String canonicalize(String text) {
                try {
                    return text.isEmpty() ? "0s" : GoDurations.format(GoDurations.parse(text));
                } catch (InvalidValueException e) {
                    throw new InvalidValueException(
                            "parse error; " + GoFormat.durationAdvice(text));
                }
            }
        },
        URLS("URLs, comma-separated") {
            @Override
            String canonicalize(String text) {
                return canonicalizeUrls(text);
            }
        },
        ORIGINS("URLs or *, comma-separated") {
            @Override
            String canonicalize(String text) {
                return text.equals("*") ? text : canonicalizeUrls(text);
            }
        },
        /** A comma-separated string, both on the command line and in the configuration file. */
        COMMA_SEPARATED("strings, comma-separated"),
        /** Comma-separated on the command line, a YAML list in the configuration file. */
        LIST("strings, comma-separated"),
        CLUSTER_STATE("new or existing") {
            @Override
            String canonicalize(String text) {
                return requireOneOf(text, "new", "existing");
            }
        },
        DISCOVERY_FALLBACK("exit or proxy") {
            @Override
            String canonicalize(String text) {
                return requireOneOf(text, "exit", "proxy");
            }
        },
        V2_DEPRECATION("phase") {
            private static final Set<String> PHASES =
                    Set.of(
                            "not-yet",
                            "write-only",
                            "write-only-skip-check",
                            "write-only-drop-data",
                            "gone");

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
                    throw new InvalidValueException(String.valueOf(e.getMessage()));
                }
            }
        },
        FEATURE_GATES("pairs such as A=true,B=false") {
            @Override
            String canonicalize(String text) {
                return FeatureGates.normalize(text);
            }
        },
        /** Repeatable on the command line, a map of maps in the configuration file. */
        SETTINGS("plugin.key=value, repeatable") {
            @Override
            String canonicalize(String text) {
                int dotIndex = text.indexOf('.');
                int equalsIndex = text.indexOf('=');
                if (!text.isEmpty() && (dotIndex < 1 || equalsIndex < dotIndex + 2)) {
                    throw new InvalidValueException("must be plugin.key=value");
                }
                return text;
            }
        },
        /**
         * A flag of a long-obsolete etcd release. Any value is accepted and ignored with a warning.
         */
        IGNORED("any value");

        /** Describes the type in the reference documentation. */
        final String description;

        Type(String description) {
            this.description = description;
        }

        /**
         * Returns the canonical spelling of a value.
         *
         * @throws InvalidValueException if the value is invalid
         */
        String canonicalize(String text) {
            return text;
        }

        /** Returns whether {@code -flag} without a value means {@code -flag=true}. */
        boolean isBooleanFlag() {
            return this == BOOL || this == IGNORED;
        }

        /** Runs a parser and shortens its error message, as Go's {@code flag} package does. */
        private static String parseWithShortError(Supplier<Object> parser) {
            try {
                return parser.get().toString();
            } catch (InvalidValueException e) {
                throw new InvalidValueException(
                        e.isOutOfRange() ? "value out of range" : "parse error");
            }
        }

        private static String canonicalizeUrls(String text) {
            return String.join(",", MemberUrl.toStrings(MemberUrl.parseList(text)));
        }

        private static String requireOneOf(String text, String... choices) {
            List<String> allowed = Arrays.asList(choices);
            if (!allowed.contains(text)) throw new InvalidValueException("invalid value");
            return text;
        }
    }
}
