package io.quorate.engine.settings;

import static io.quorate.engine.settings.MemberSettings.FEATURE_GATES;

import io.quorate.api.common.GoDurations;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The syntax of a setting's value. Each type rejects invalid input with the message of Go or etcd,
 * or one that starts with it.
 */
public enum SettingType {
    STRING("string"),
    PASSWORD("string"),
    USER("name or name:password"),
    BOOL("true or false") {
        @Override
        String canonicalize(String text) {
            return parseWithShortError(() -> GoFormat.parseBool(text), "true or false");
        }
    },
    UNSIGNED("non-negative integer") {
        @Override
        String canonicalize(String text) {
            return parseWithShortError(
                    () -> GoFormat.parseUint(text, 0, 63), "a non-negative integer without a unit");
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
            return parseWithShortError(
                    () -> GoFormat.parseInt(text, 0), "an integer without a unit");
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
                throw new InvalidValueException("parse error; " + GoFormat.durationAdvice(text));
            }
        }
    },
    URLS("URLs, comma-separated") {
        @Override
        String canonicalize(String text) {
            return canonicalizeUrls(text);
        }
    },
    OPTIONAL_URLS("URLs, comma-separated, or none") {
        @Override
        String canonicalize(String text) {
            return text.equals(NO_URLS) ? text : canonicalizeUrls(text);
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
            if (text.isEmpty()) return "INFO";
            String level = text.toUpperCase(Locale.ROOT);
            boolean isOneCase = text.equals(level) || text.equals(level.toLowerCase(Locale.ROOT));
            if (isOneCase && level.matches("DEBUG|INFO|WARN|ERROR|DPANIC|PANIC|FATAL")) {
                return level;
            }
            throw new InvalidValueException("unrecognized level: \"" + text + "\"");
        }
    },
    FEATURE_GATES("pairs such as A=true,B=false") {
        @Override
        String canonicalize(String text) {
            return FeatureGate.normalize(text);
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
    /** A flag of a long-obsolete etcd release. Any value is accepted and ignored with a warning. */
    IGNORED("any value");

    /** The empty list of {@link #OPTIONAL_URLS}. As in etcd, an empty text selects the default. */
    public static final String NO_URLS = "none";

    private final String description;

    SettingType(String description) {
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

    /** Describes the type in the reference documentation. */
    public String description() {
        return description;
    }

    /** Returns whether a repeated flag adds to the value instead of replacing it. */
    boolean accumulates() {
        return this == FEATURE_GATES || this == SETTINGS;
    }

    /** Runs a parser and shortens its error message, as Go's {@code flag} package does. */
    private static String parseWithShortError(Supplier<Object> parser, String expected) {
        try {
            return parser.get().toString();
        } catch (InvalidValueException e) {
            throw new InvalidValueException(
                    e.isOutOfRange() ? "value out of range" : "parse error; expected " + expected);
        }
    }

    private static String canonicalizeUrls(String text) {
        try {
            return String.join(",", MemberUrl.toStrings(MemberUrl.parseList(text)));
        } catch (InvalidValueException e) {
            if (text.contains("://")) throw e;
            throw new InvalidValueException(
                    e.getMessage() + "; write a URL such as http://127.0.0.1:2379");
        }
    }

    private static String requireOneOf(String text, String... choices) {
        List<String> allowed = Arrays.asList(choices);
        if (!allowed.contains(text)) {
            throw new InvalidValueException(
                    "invalid value; use one of: " + String.join(", ", allowed));
        }
        return text;
    }
}
