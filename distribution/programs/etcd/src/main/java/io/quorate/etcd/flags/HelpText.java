package io.quorate.etcd.flags;

import io.quorate.cli.system.DistributionConfig;
import io.quorate.etcd.flags.ServerFlag.Section;

import java.util.List;

/** What {@code etcd --help} prints. */
public final class HelpText {
    /** Goes to standard error with every mistake on the command line. */
    public static final String USAGE =
            """
            Usage:

              etcd [flags]
                Starts a member of a cluster.

              etcd --version
                Prints the version.

              etcd -h | --help
                Prints all flags.

              etcd --config-file FILE
                Starts a member with the configuration of a YAML file; other flags and the environment are then ignored. Durations are whole nanoseconds in the file (600000000000 for 10m).

              etcd plugins
                Lists the plugins that are installed.
            """;

    private HelpText() {}

    /**
     * All flags by section, each with its default, its sentence and what this release makes of it.
     */
    public static String flags(DistributionConfig distribution) {
        StringBuilder text = new StringBuilder();
        for (Section section : Section.values()) {
            text.append('\n').append(section.title).append(":\n");
            for (ServerFlag flag : ServerFlags.ALL) {
                if (flag.section() == section) {
                    appendFlag(text, flag, distribution.values(flag.name()));
                }
            }
        }
        return text.append('\n').toString();
    }

    private static void appendFlag(StringBuilder text, ServerFlag flag, List<String> defaults) {
        String displayedDefault =
                defaults.isEmpty()
                        ? flag.displayedDefault()
                        : flag.redact(String.join(" ", defaults));
        text.append("  --").append(flag.name()).append(" '").append(displayedDefault).append("'\n");
        text.append("    ").append(flag.help());
        if (!flag.note().isEmpty()) text.append(' ').append(flag.note());
        switch (flag.support()) {
            case SUPPORTED -> {}
            case NO_EFFECT -> text.append(" (Accepted; no effect in this release.)");
            case DEFAULT_ONLY -> text.append(" (This release takes the default only.)");
        }
        text.append('\n');
    }
}
