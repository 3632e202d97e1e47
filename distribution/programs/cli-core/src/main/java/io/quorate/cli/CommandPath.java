package io.quorate.cli;

import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagSet;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The path from the root command to a selected subcommand.
 *
 * @param commands the root first; never empty
 */
record CommandPath(List<Command> commands) {

    Command root() {
        return commands.getFirst();
    }

    Command last() {
        return commands.getLast();
    }

    boolean isRoot() {
        return commands.size() == 1;
    }

    CommandPath append(Command child) {
        List<Command> newCommands = new ArrayList<>(commands);
        newCommands.add(child);
        return new CommandPath(newCommands);
    }

    /** Returns the command names separated by spaces, such as {@code etcdctl member list}. */
    String fullName() {
        return commands.stream().map(Command::name).collect(Collectors.joining(" "));
    }

    /** Returns the flags that the last command inherits from its ancestors. */
    List<Flag> inheritedFlags() {
        List<Flag> inheritedFlags = new ArrayList<>();
        for (Command command : commands.subList(0, commands.size() - 1)) {
            for (Flag flag : command.persistentFlags()) {
                boolean shadowed =
                        last().flags().stream().anyMatch(f -> f.name().equals(flag.name()));
                if (!shadowed) inheritedFlags.add(flag);
            }
        }
        return inheritedFlags;
    }

    /** Returns all flags that the last command accepts. */
    List<Flag> flags() {
        List<Flag> allFlags = new ArrayList<>(last().localFlags());
        allFlags.addAll(inheritedFlags());
        return allFlags;
    }

    /**
     * Returns the flags that are recognized while subcommands are resolved. As in cobra, {@code
     * --help} is added only after a command is selected, unless the command declares it.
     */
    private FlagSet flagsForResolution() {
        List<Flag> knownFlags = new ArrayList<>(last().flags());
        knownFlags.addAll(last().persistentFlags());
        knownFlags.addAll(inheritedFlags());
        return new FlagSet(knownFlags);
    }

    /** A resolved command and its remaining arguments. */
    record Match(CommandPath path, List<String> args) {}

    /** Descends the command tree for as long as the arguments name subcommands. */
    Match resolve(List<String> args) {
        FlagSet knownFlags = flagsForResolution();
        Optional<String> commandName = knownFlags.positionalArgs(args).stream().findFirst();
        Optional<Command> child = commandName.flatMap(last()::findChild);
        if (child.isEmpty()) return new Match(this, args);
        return append(child.get())
                .resolve(knownFlags.removeFirstPositional(args, commandName.get()));
    }

    /** Returns the first positional argument if it should have named a subcommand of the root. */
    Optional<String> findUnknownCommand(List<String> args) {
        if (!isRoot() || root().children().isEmpty()) return Optional.empty();
        return flagsForResolution().positionalArgs(args).stream().findFirst();
    }
}
