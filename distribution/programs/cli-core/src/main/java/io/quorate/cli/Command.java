package io.quorate.cli;

import io.quorate.cli.flag.Flag;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * An immutable node in a command tree, modelled on cobra's {@code Command}.
 *
 * @param flags the flags of this command only
 * @param persistentFlags the flags that all subcommands inherit
 * @param children the subcommands, in declaration order
 * @param choices if not empty, the only valid values of its single argument, also offered by shell
 *     completion
 * @param action the implementation; a command without one prints its help
 */
public record Command(
        Help help,
        List<Flag> flags,
        List<Flag> persistentFlags,
        List<Command> children,
        List<String> choices,
        Optional<Action> action) {

    /**
     * The texts of a command.
     *
     * @param use the command's name, optionally followed by a space and a synopsis of its arguments
     * @param summary the one-line summary in the parent's command list
     * @param description the long help text; if empty, the summary is used
     * @param example usage examples for the help, or empty
     * @param group the heading under which the parent lists it, or empty
     */
    public record Help(
            String use, String summary, String description, String example, String group) {}

    /** Creates a runnable command without subcommands. */
    public static Command leaf(String use, String summary, Action action, Flag... flags) {
        Help help = new Help(use, summary, "", "", "");
        return new Command(
                help, List.of(flags), List.of(), List.of(), List.of(), Optional.of(action));
    }

    /** Creates a command that only groups subcommands. */
    public static Command parent(
            String use, String summary, String description, Command... children) {
        Help help = new Help(use, summary, description, "", "");
        return new Command(
                help, List.of(), List.of(), List.of(children), List.of(), Optional.empty());
    }

    /** Returns a copy that is listed under the given heading. */
    public Command withGroup(String value) {
        return withHelp(new Help(help.use, help.summary, help.description, help.example, value));
    }

    /** Returns a copy with a long help text. */
    public Command withDescription(String value) {
        return withHelp(new Help(help.use, help.summary, value, help.example, help.group));
    }

    /** Returns a copy with usage examples. */
    public Command withExample(String value) {
        return withHelp(new Help(help.use, help.summary, help.description, value, help.group));
    }

    private Command withHelp(Help value) {
        return new Command(value, flags, persistentFlags, children, choices, action);
    }

    /** Returns a copy with flags that its subcommands inherit. */
    public Command withPersistentFlags(Flag... values) {
        return new Command(help, flags, List.of(values), children, choices, action);
    }

    /** Returns a copy that takes exactly one argument, which must be one of these values. */
    public Command withChoices(String... values) {
        return new Command(help, flags, persistentFlags, children, List.of(values), action);
    }

    /** Returns a copy of the tree with {@code mapper} applied to every action. */
    public Command mapActions(UnaryOperator<Action> mapper) {
        return new Command(
                help,
                flags,
                persistentFlags,
                children.stream().map(child -> child.mapActions(mapper)).toList(),
                choices,
                action.map(mapper));
    }

    Command withFlag(Flag flag) {
        List<Flag> newFlags = new ArrayList<>(flags);
        newFlags.add(flag);
        return new Command(help, newFlags, persistentFlags, children, choices, action);
    }

    Command withChild(Command child) {
        List<Command> newChildren = new ArrayList<>(children);
        newChildren.add(child);
        return new Command(help, flags, persistentFlags, newChildren, choices, action);
    }

    /** Returns the command's name, the first word of {@link Help#use}. */
    public String name() {
        int space = help.use.indexOf(' ');
        return space < 0 ? help.use : help.use.substring(0, space);
    }

    boolean isRunnable() {
        return action.isPresent();
    }

    /** Returns the flags that this command declares, plus {@code --help}. */
    List<Flag> localFlags() {
        List<Flag> localFlags = new ArrayList<>(flags);
        localFlags.addAll(persistentFlags);
        if (flags.stream().noneMatch(flag -> flag.name().equals(HELP))) {
            localFlags.add(Flag.bool(HELP, "help for " + name()).withShorthand("h"));
        }
        return localFlags;
    }

    static final String HELP = "help";

    /** Returns the subcommand with this name, or the only one whose name starts with it. */
    Optional<Command> findChild(String name) {
        List<Command> prefixMatches = new ArrayList<>();
        for (Command child : children) {
            if (child.name().equals(name)) return Optional.of(child);
            if (child.name().startsWith(name)) prefixMatches.add(child);
        }
        return prefixMatches.size() == 1 ? Optional.of(prefixMatches.getFirst()) : Optional.empty();
    }
}
