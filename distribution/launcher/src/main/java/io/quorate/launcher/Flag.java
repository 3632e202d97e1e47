package io.quorate.launcher;

import io.quorate.api.listener.ConfigException;
import io.quorate.api.text.BadValue;
import io.quorate.api.text.GoText;
import io.quorate.api.text.MemberUrl;
import io.quorate.api.text.Redaction;
import io.quorate.cli.Settable;
import io.quorate.cli.Variables;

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
 * @param fallback the default, as text; for switches {@code true} or {@code false}
 * @param shown the default as the help shows it, when that differs
 * @param support what this release does with it
 * @param help one sentence in our words
 * @param note what a reader must know on top: why a value is harmless, or which rule applies
 */
record Flag(
        String name,
        Section section,
        Type type,
        String fallback,
        String shown,
        Support support,
        String help,
        String note)
        implements Settable {
    private static final String HIDDEN = Redaction.MASK;

    /**
     * Their values admit a stranger to a new cluster. They are logged, as by etcd, but not served.
     */
    private static final Set<String> BOOTSTRAP_TOKENS =
            Set.of("discovery", "discovery-token", "initial-cluster-token");

    /** They take addresses without a scheme, where credentials have no delimiter before them. */
    private static final Set<String> BARE_ADDRESSES =
            Set.of("discovery-proxy", "discovery-endpoints");

    /**
     * @param shown empty when the help shows the default as it is
     */
    static Flag of(
            String name,
            Section section,
            Type type,
            String fallback,
            String shown,
            Support support,
            String help,
            String note) {
        return new Flag(
                name,
                section,
                type,
                fallback,
                shown.isEmpty() ? fallback : shown,
                support,
                help,
                note);
    }

    /** {@code ETCD_} and the name in capitals (EN-01). */
    String variable() {
        return Variables.name("ETCD", name);
    }

    @Override
    public boolean isSwitch() {
        return type.isSwitch();
    }

    @Override
    public void check(String text) {
        type.canonical(text);
    }

    /** Whether a text stands for the default value, however it is written. */
    boolean isDefault(String text) {
        return type.canonical(text).equals(type.canonical(fallback));
    }

    @Override
    public String logged(String text) {
        return switch (type) {
            case PASSWORD -> text.isEmpty() ? text : HIDDEN;
            case USER -> hidden(text, ':');
            // Which of its settings are secrets is known to the plugin alone.
            case SETTINGS -> text.isEmpty() || text.contains("=") ? hidden(text, '=') : HIDDEN;
            default ->
                    BARE_ADDRESSES.contains(name) && text.contains("@")
                            ? HIDDEN + text.substring(text.lastIndexOf('@'))
                            : Redaction.urlCredentials(text);
        };
    }

    /** Returns the value as an HTTP endpoint may show it, which is less than {@link #logged}. */
    String served(String text) {
        return BOOTSTRAP_TOKENS.contains(name) || type == Type.IGNORED ? HIDDEN : logged(text);
    }

    private static String hidden(String text, char before) {
        int end = text.indexOf(before) + 1;
        return end == 0 ? text : text.substring(0, end) + HIDDEN;
    }

    /** Headings of the help, in its order. */
    enum Section {
        MEMBER("Member"),
        CLUSTERING("Clustering"),
        SECURITY("Security"),
        AUTH("Auth"),
        MONITORING("Profiling and Monitoring"),
        LOGGING("Logging"),
        TRACING("Distributed tracing"),
        FEATURES("Features"),
        UNSAFE("Unsafe feature"),
        OLDER("Of etcd 3.6 and older"),
        STORAGE("Storage and plugins (Quorate)"),
        CALLS("Audit log and limits (Quorate)"),
        CONSOLE("Console (Quorate)");

        final String title;

        Section(String title) {
            this.title = title;
        }
    }

    /** What this release does with a flag. */
    enum Support {
        /** It has its effect. */
        WORKS("works"),
        /** Every valid value is taken and none is missed: the note says why. */
        HARMLESS("accepted, no effect"),
        /** Only the default is taken. */
        LATER("default only");

        final String title;

        Support(String title) {
            this.title = title;
        }
    }

    /** Kinds of values. Each refuses bad text with Go's or etcd's words. */
    enum Type {
        TEXT("text"),
        PASSWORD("text"),
        USER("name or name:password"),
        BOOL("true or false") {
            @Override
            String canonical(String text) {
                return briefly(() -> GoText.parseBool(text));
            }
        },
        UNSIGNED("whole number, not negative") {
            @Override
            String canonical(String text) {
                return briefly(() -> GoText.parseUint(text, 0, 63));
            }
        },
        UNSIGNED_32("whole number up to 4294967295") {
            @Override
            String canonical(String text) {
                return String.valueOf(GoText.parseUint(text, 0, 32));
            }
        },
        NUMBER("whole number") {
            @Override
            String canonical(String text) {
                return briefly(() -> GoText.parseInt(text, 0));
            }
        },
        DURATION("duration such as 100ms, 5s, 1h") {
            @Override
            String canonical(String text) {
                return text.isEmpty()
                        ? "0s"
                        : briefly(() -> Durations.print(Durations.parse(text)));
            }
        },
        URLS("URLs, comma-separated") {
            @Override
            String canonical(String text) {
                return urls(text);
            }
        },
        ORIGINS("URLs or *, comma-separated") {
            @Override
            String canonical(String text) {
                return text.equals("*") ? text : urls(text);
            }
        },
        /** Several texts in one, both on the command line and in the file. */
        TEXTS("texts, comma-separated"),
        /** Several texts: commas on the command line, a YAML list in the file. */
        LIST("texts, comma-separated"),
        CLUSTER_STATE("new or existing") {
            @Override
            String canonical(String text) {
                return oneOf(text, "new", "existing");
            }
        },
        FALLBACK("exit or proxy") {
            @Override
            String canonical(String text) {
                return oneOf(text, "exit", "proxy");
            }
        },
        V2_DEPRECATION("phase") {
            private static final Set<String> PHASES =
                    Set.of("write-only", "write-only-skip-check", "write-only-drop-data", "gone");

            @Override
            String canonical(String text) {
                for (String phase : text.split(",", -1)) {
                    if (!PHASES.contains(phase)) {
                        throw new BadValue("invalid value \"" + phase + "\"");
                    }
                }
                return text;
            }
        },
        LEVEL("level") {
            @Override
            String canonical(String text) {
                try {
                    return Log.Level.parse(text).name();
                } catch (ConfigException e) {
                    throw new BadValue(e.getMessage());
                }
            }
        },
        GATES("pairs such as A=true,B=false") {
            @Override
            String canonical(String text) {
                return FeatureGates.parse(text);
            }
        },
        /** May be repeated; the file has a map of maps. */
        SETTINGS("plugin.key=value, repeatable") {
            @Override
            String canonical(String text) {
                int dot = text.indexOf('.');
                int equals = text.indexOf('=');
                if (!text.isEmpty() && (dot < 1 || equals < dot + 2)) {
                    throw new BadValue("must be plugin.key=value");
                }
                return text;
            }
        },
        /** Flags of releases long gone: any value is taken, with a warning (FX-07). */
        IGNORED("anything");

        /** For the manual. */
        final String form;

        Type(String form) {
            this.form = form;
        }

        /** One text for all texts that mean the same; throws {@link BadValue} for bad ones. */
        String canonical(String text) {
            return text;
        }

        /** Whether {@code -flag} alone means {@code -flag=true}. */
        boolean isSwitch() {
            return this == BOOL || this == IGNORED;
        }

        /** As Go's {@code flag} package, which says less than what it calls. */
        private static String briefly(Supplier<Object> value) {
            try {
                return value.get().toString();
            } catch (BadValue e) {
                throw new BadValue(e.isOutOfRange() ? "value out of range" : "parse error");
            }
        }

        private static String urls(String text) {
            return String.join(",", MemberUrl.texts(MemberUrl.parseList(text)));
        }

        private static String oneOf(String text, String... choices) {
            List<String> known = Arrays.asList(choices);
            if (!known.contains(text)) throw new BadValue("invalid value");
            return text;
        }
    }
}
