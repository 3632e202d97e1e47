package io.quorate.cli;

import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagSet;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The commands from the tool itself down to the chosen one.
 *
 * @param commands the tool first; at least one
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
        List<Command> extended = new ArrayList<>(commands);
        extended.add(child);
        return new CommandPath(extended);
    }

    /** {@code etcdctl member list}. */
    String fullName() {
        return commands.stream().map(Command::name).collect(Collectors.joining(" "));
    }

    /** The flags that the commands above give to the last one. */
    List<Flag> inheritedFlags() {
        List<Flag> inherited = new ArrayList<>();
        for (Command command : commands.subList(0, commands.size() - 1)) {
            for (Flag flag : command.persistentFlags()) {
                boolean shadowed =
                        last().flags().stream().anyMatch(f -> f.name().equals(flag.name()));
                if (!shadowed) inherited.add(flag);
            }
        }
        return inherited;
    }

    /** All flags that the last command takes. */
    List<Flag> flags() {
        List<Flag> combined = new ArrayList<>(last().localFlags());
        combined.addAll(inheritedFlags());
        return combined;
    }

    /**
     * The flags that are known while commands are looked for. The switch for help belongs to a
     * command only once it is chosen, unless it declares one itself.
     */
    private FlagSet lookupFlags() {
        List<Flag> known = new ArrayList<>(last().flags());
        known.addAll(last().persistentFlags());
        known.addAll(inheritedFlags());
        return new FlagSet(known);
    }

    /** A chosen command and the words left for it. */
    record Match(CommandPath path, List<String> args) {}

    /** Follows the words down the tree as far as they name commands. */
    Match resolve(List<String> args) {
        FlagSet known = lookupFlags();
        Optional<String> next = known.positionalArgs(args).stream().findFirst();
        Optional<Command> child = next.flatMap(last()::child);
        if (child.isEmpty()) return new Match(this, args);
        return append(child.get()).resolve(known.removeFirstPositional(args, next.get()));
    }

    /** The first word that should have been a command of the tool, and is none. */
    Optional<String> unknownCommand(List<String> args) {
        if (!isRoot() || root().children().isEmpty()) return Optional.empty();
        return lookupFlags().positionalArgs(args).stream().findFirst();
    }
}
