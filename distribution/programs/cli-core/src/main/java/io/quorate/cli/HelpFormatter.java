package io.quorate.cli;

import io.quorate.api.common.GoFormat;
import io.quorate.cli.flag.Flag;

import java.util.Comparator;
import java.util.List;

/** Formats help and usage texts in cobra's layout. */
final class HelpFormatter {
    private static final int MIN_NAME_WIDTH = 11;

    private final List<String> groups;

    /**
     * Creates a formatter.
     *
     * @param groups the headings of the root's subcommands, in display order
     */
    HelpFormatter(List<String> groups) {
        this.groups = groups;
    }

    /** Returns the command's description followed by its usage. */
    String help(CommandPath path) {
        Command command = path.last();
        String text =
                (command.help().description().isEmpty()
                                ? command.help().summary()
                                : command.help().description())
                        .stripTrailing();
        return (text.isEmpty() ? "" : text + "\n\n") + usage(path);
    }

    /** Returns the command's synopsis, examples, subcommands and flags. */
    String usage(CommandPath path) {
        Command command = path.last();
        StringBuilder out = new StringBuilder("Usage:");
        if (command.isRunnable()) out.append("\n  ").append(useLine(path));
        boolean hasSubcommands = !command.children().isEmpty();
        if (hasSubcommands) out.append("\n  ").append(path.fullName()).append(" [command]");
        if (!command.help().example().isEmpty()) {
            out.append("\n\nExamples:\n").append(command.help().example());
        }
        if (hasSubcommands) appendSubcommands(out, path);
        appendFlags(out, "\n\nFlags:\n", command.localFlags());
        appendFlags(out, "\n\nGlobal Flags:\n", path.inheritedFlags());
        if (hasSubcommands) {
            out.append("\n\nUse \"")
                    .append(path.fullName())
                    .append(" [command] --help\" for more information about a command.");
        }
        return out.append('\n').toString();
    }

    private static String useLine(CommandPath path) {
        String parentNames =
                path.isRoot()
                        ? ""
                        : new CommandPath(path.commands().subList(0, path.commands().size() - 1))
                                        .fullName()
                                + " ";
        // A command with fixed choices shows only those in its synopsis.
        String flagsSuffix = path.last().choices().isEmpty() ? " [flags]" : "";
        return parentNames + path.last().help().use() + flagsSuffix;
    }

    private void appendSubcommands(StringBuilder out, CommandPath path) {
        int width =
                path.last().children().stream()
                        .mapToInt(child -> child.name().length())
                        .reduce(MIN_NAME_WIDTH, Math::max);
        List<Command> sortedCommands =
                path.last().children().stream()
                        .sorted(Comparator.comparing(Command::name))
                        .toList();
        if (!path.isRoot() || groups.isEmpty()) {
            out.append("\n\nAvailable Commands:");
            sortedCommands.forEach(child -> appendCommand(out, child, width));
            return;
        }
        for (String group : groups) {
            out.append("\n\n").append(group);
            sortedCommands.stream()
                    .filter(child -> child.help().group().equals(group))
                    .forEach(child -> appendCommand(out, child, width));
        }
    }

    private static void appendCommand(StringBuilder out, Command child, int width) {
        String name = child.name() + " ".repeat(width - child.name().length());
        out.append("\n  ").append(name).append(' ').append(child.help().summary());
    }

    private static void appendFlags(StringBuilder out, String heading, List<Flag> flags) {
        String text = flagUsages(flags.stream().filter(flag -> !flag.hidden()).toList());
        if (!text.isEmpty()) out.append(heading).append(text.stripTrailing());
    }

    /** Returns one line per flag, sorted by name. */
    static String flagUsages(List<Flag> flags) {
        List<Flag> sortedFlags = flags.stream().sorted(Comparator.comparing(Flag::name)).toList();
        int width =
                sortedFlags.stream().mapToInt(flag -> flagSynopsis(flag).length()).max().orElse(0);
        StringBuilder out = new StringBuilder();
        for (Flag flag : sortedFlags) {
            String synopsis = flagSynopsis(flag);
            out.append(synopsis)
                    .append(" ".repeat(width - synopsis.length() + 3))
                    .append(flag.usage().replace("`", ""))
                    .append(defaultSuffix(flag))
                    .append('\n');
        }
        return out.toString();
    }

    private static String flagSynopsis(Flag flag) {
        String names =
                flag.shorthand().isEmpty()
                        ? "      --" + flag.name()
                        : "  -" + flag.shorthand() + ", --" + flag.name();
        String placeholder = placeholder(flag);
        return placeholder.isEmpty() ? names : names + " " + placeholder;
    }

    /**
     * Returns the value placeholder. As in pflag, a back-quoted word in the usage text overrides
     * the type name.
     */
    private static String placeholder(Flag flag) {
        int from = flag.usage().indexOf('`');
        int to = flag.usage().indexOf('`', from + 1);
        return from >= 0 && to > from
                ? flag.usage().substring(from + 1, to)
                : flag.type().placeholder();
    }

    private static String defaultSuffix(Flag flag) {
        if (flag.type().isZeroValue(flag.defaultValue())) return "";
        return switch (flag.type()) {
            case STRING -> " (default " + GoFormat.quote(flag.defaultValue()) + ")";
            case STRINGS, STRING_ARRAY -> " (default [" + flag.defaultValue() + "])";
            case BOOL, INT, UINT, DURATION -> " (default " + flag.defaultValue() + ")";
        };
    }
}
