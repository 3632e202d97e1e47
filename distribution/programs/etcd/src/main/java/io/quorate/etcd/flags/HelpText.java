package io.quorate.etcd.flags;

import io.quorate.cli.system.DistributionConfig;
import io.quorate.engine.settings.Section;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;

import java.util.List;

/** The output of {@code etcd --help}. */
public final class HelpText {
    /** Printed to standard error with every command-line error. */
    public static final String USAGE =
"""
Usage:

  etcd [flags]
    Start a cluster member.

  etcd --version
    Print the version.

  etcd -h | --help
    Print all flags.

  etcd --config-file FILE
    Start a member configured by a YAML file. Other flags and environment variables are ignored. Durations in the file are integer nanoseconds (600000000000 for 10m).

  etcd check [flags]
    Check a configuration against the data directory, without starting a member.

  etcd init
    Create a secure cluster, with its first member on this host.

  etcd join HOST
    Add this host to the cluster of the member on HOST.

  etcd leave
    Remove this host from its cluster.

  etcd plugins
    List the installed plugins.
""";

    private HelpText() {}

    /** Returns all flags by section, each with its default, description and support status. */
    public static String formatFlags(DistributionConfig distribution) {
        StringBuilder text = new StringBuilder();
        for (Section section : SettingCatalog.SECTIONS) {
            text.append('\n').append(section.title()).append(":\n");
            for (Setting<?> flag : section.settings()) {
                appendFlag(text, flag, distribution.defaultValues(flag.name()));
            }
        }
        return text.append('\n').toString();
    }

    private static void appendFlag(
            StringBuilder text, Setting<?> flag, List<String> distributionDefaults) {
        String displayedDefault =
                distributionDefaults.isEmpty()
                        ? flag.displayedDefault()
                        : flag.redact(String.join(" ", distributionDefaults));
        text.append("  --").append(flag.name()).append(" '").append(displayedDefault).append("'\n");
        text.append("    ").append(flag.help());
        if (!flag.note().isEmpty()) text.append(' ').append(flag.note());
        switch (flag.support()) {
            case SUPPORTED -> {}
            case NO_EFFECT -> text.append(" (Accepted, but has no effect in this release.)");
            case DEFAULT_ONLY -> text.append(" (This release supports only the default value.)");
        }
        text.append('\n');
    }
}
