package io.quorate.etcdctl.v2;

import io.quorate.api.common.GoFormat;
import io.quorate.cli.Command;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;

import java.util.ArrayList;
import java.util.List;

/**
 * Formats the help texts of the v2 tool.
 *
 * @param root the root command
 */
record V2HelpFormatter(Command root, String version) {

    /** A command or flag and its description. */
    private record HelpEntry(String name, String text) {}

    /** Returns the help of the root command. */
    String rootHelp(List<Flag> flags) {
        StringBuilder out = new StringBuilder();
        appendSection(out, "NAME", root.name() + " - " + root.help().summary());
        appendSection(
                out,
                "USAGE",
                root.name() + " [global options] command [command options] [arguments...]");
        appendSection(out, "VERSION", version);
        List<HelpEntry> commands = new ArrayList<>(commandEntries(root));
        commands.add(new HelpEntry("help, h", "Shows a list of commands or help for one command"));
        appendSection(out, "COMMANDS", formatColumns(commands));
        appendSection(
                out,
                "GLOBAL OPTIONS",
                formatColumns(flags.stream().map(V2HelpFormatter::flagEntry).toList()));
        return out.toString();
    }

    /**
     * Returns the help of a subcommand.
     *
     * @param path its full name, starting with the program name
     */
    String commandHelp(Command command, String path) {
        StringBuilder out = new StringBuilder();
        appendSection(out, "NAME", path + " - " + command.help().summary());
        String options = command.flags().isEmpty() ? "" : " [command options]";
        boolean hasSubcommands = !command.children().isEmpty();
        appendSection(
                out,
                "USAGE",
                hasSubcommands
                        ? path + " command [command options] [arguments...]"
                        : (path
                                + options
                                + command.help().use().substring(command.name().length())));
        if (!command.help().description().isEmpty()) {
            appendSection(out, "DESCRIPTION", command.help().description());
        }
        if (hasSubcommands) appendSection(out, "COMMANDS", formatColumns(commandEntries(command)));
        if (!command.flags().isEmpty()) {
            appendSection(
                    out,
                    "OPTIONS",
                    formatColumns(
                            command.flags().stream().map(V2HelpFormatter::flagEntry).toList()));
        }
        return out.toString();
    }

    private static void appendSection(StringBuilder out, String heading, String text) {
        if (!out.isEmpty()) out.append('\n');
        out.append(heading).append(":\n");
        text.lines().forEach(line -> out.append(line.isEmpty() ? "" : "   " + line).append('\n'));
    }

    private static List<HelpEntry> commandEntries(Command parent) {
        return parent.children().stream()
                .map(command -> new HelpEntry(command.name(), command.help().summary()))
                .toList();
    }

    private static HelpEntry flagEntry(Flag flag) {
        String value = flag.type() == FlagType.BOOL ? "" : " value";
        String name = withDashes(flag.name()) + value;
        if (!flag.shorthand().isEmpty()) name += ", " + withDashes(flag.shorthand()) + value;
        return new HelpEntry(name, flag.usage() + defaultSuffix(flag));
    }

    private static String withDashes(String name) {
        return (name.length() == 1 ? "-" : "--") + name;
    }

    private static String defaultSuffix(Flag flag) {
        return switch (flag.type()) {
            case BOOL, STRINGS, STRING_ARRAY -> "";
            case STRING ->
                    flag.defaultValue().isEmpty()
                            ? ""
                            : " (default: " + GoFormat.quote(flag.defaultValue()) + ")";
            case INT, UINT, DURATION -> " (default: " + flag.defaultValue() + ")";
        };
    }

    private static String formatColumns(List<HelpEntry> entries) {
        int width = entries.stream().mapToInt(entry -> entry.name().length()).max().orElse(0) + 2;
        StringBuilder out = new StringBuilder();
        for (HelpEntry entry : entries) {
            out.append(entry.name())
                    .append(" ".repeat(width - entry.name().length()))
                    .append(entry.text())
                    .append('\n');
        }
        return out.toString();
    }
}
