package io.quorate.cli;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Product;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagSet;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.flag.UsageException;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Runs a command tree as cobra does for etcd's tools: resolves the command, parses its flags, runs
 * it, and converts failures to messages and exit codes.
 */
public final class Program {
    private final Command root;
    private final HelpFormatter helpFormatter;
    private final CliDialect dialect;
    private final String helpFooter;
    private final Terminal terminal;
    private final Map<String, String> environment;

    /**
     * Creates a program with etcdctl's conventions.
     *
     * @param root the root command; a {@code help} subcommand is added
     * @param groups the headings of its subcommands, in order; {@code help} is listed under the
     *     last one
     * @param helpFooter a line printed after every help text, or empty
     */
    public Program(
            Command root,
            List<String> groups,
            String helpFooter,
            Terminal terminal,
            Map<String, String> environment) {
        this(root, groups, helpFooter, CliDialect.ETCDCTL, terminal, environment);
    }

    /** Creates a program with the given output conventions. */
    public Program(
            Command root,
            List<String> groups,
            String helpFooter,
            CliDialect dialect,
            Terminal terminal,
            Map<String, String> environment) {
        this.dialect = dialect;
        this.helpFormatter = new HelpFormatter(groups);
        this.helpFooter = helpFooter;
        this.terminal = terminal;
        this.environment = environment;
        this.root =
                root.withFlag(
                                Flag.bool(Command.HELP, "help for " + root.name())
                                        .withShorthand("h")
                                        .withHidden(!dialect.showsHelpFlag()))
                        .withChild(helpCommand(root, groups.isEmpty() ? "" : groups.getLast()));
    }

    private Command helpCommand(Command rootCommand, String group) {
        return Command.leaf("help [command]", "Help about any command", this::runHelpCommand)
                .withGroup(group)
                .withDescription(
                        "Help provides help for any command in the application.\nSimply type "
                                + rootCommand.name()
                                + " help [path to command] for full details.");
    }

    /**
     * Runs one command line.
     *
     * @param args the arguments after the program name, as byte strings
     * @return the exit code
     */
    public int run(List<String> args) {
        try {
            int exitCode = dispatch(args);
            terminal.flush();
            return exitCode;
        } catch (ExitException exit) {
            try {
                if (!exit.getMessage().isEmpty()) {
                    terminal.printlnErr("Error: " + exit.getMessage());
                }
                terminal.flush();
            } catch (ExitException brokenPipe) {
                return brokenPipe.code();
            }
            return exit.code();
        }
    }

    /**
     * Runs a command line that another command has read from its input, such as a request in {@code
     * txn}. On a usage error, only the usage text is printed.
     *
     * @return whether a command ran
     * @throws ExitException if the command threw it
     */
    public boolean runNested(List<String> args) {
        CommandPath.Match match = new CommandPath(List.of(root)).resolve(args);
        CommandPath path = match.path();
        if (path.isRoot()) return false;
        try {
            FlagValues flags = new FlagSet(path.flags()).parse(match.args());
            if (flags.getBoolean(Command.HELP)) {
                printHelp(path);
                return false;
            }
            path.last().action().orElseThrow().run(invocation(path, flags, args));
            return true;
        } catch (UsageException e) {
            terminal.printlnErr(helpFormatter.usage(path));
            return false;
        }
    }

    private Invocation invocation(CommandPath path, FlagValues flags, List<String> args) {
        return new Invocation(
                path.last(),
                flags,
                path.inheritedFlags(),
                flags.arguments(),
                args,
                environment,
                terminal);
    }

    private int dispatch(List<String> args) {
        CommandPath rootPath = new CommandPath(List.of(root));
        if (!args.isEmpty() && ShellCompletion.isCompletionRequest(args.getFirst())) {
            return new ShellCompletion(rootPath, terminal).run(args);
        }
        CommandPath.Match match = rootPath.resolve(args);
        Optional<String> unknownName = match.path().findUnknownCommand(match.args());
        if (unknownName.isPresent()) return rejectUnknownCommand(rootPath, unknownName.get());
        return execute(match, args);
    }

    private int rejectUnknownCommand(CommandPath parent, String arg) {
        String message = unknownCommandMessage(parent, arg);
        terminal.printlnErr("Error: " + message);
        terminal.printlnErr("Run '" + parent.fullName() + " --help' for usage.");
        repeatErrorIfRequired(message);
        return ExitException.ERROR;
    }

    private static String unknownCommandMessage(CommandPath parent, String arg) {
        StringBuilder message = new StringBuilder("unknown command ");
        message.append(GoFormat.quote(arg))
                .append(" for ")
                .append(GoFormat.quote(parent.fullName()));
        List<String> suggestions = CommandSuggestions.suggest(arg, parent.last().children());
        if (!suggestions.isEmpty()) message.append("\n\nDid you mean this?\n");
        for (String name : suggestions) message.append('\t').append(name).append('\n');
        return message.toString();
    }

    private int execute(CommandPath.Match match, List<String> args) {
        CommandPath path = match.path();
        try {
            FlagValues flags = new FlagSet(path.flags()).parse(match.args());
            Optional<Action> action = path.last().action();
            boolean wantsHelp = flags.getBoolean(Command.HELP);
            // Here cobra prints the help and succeeds, so a script would not notice its typo.
            if (!wantsHelp && action.isEmpty() && !flags.arguments().isEmpty()) {
                return rejectUnknownCommand(path, flags.arguments().getFirst());
            }
            if (wantsHelp || action.isEmpty()) {
                printHelp(path);
                return ExitException.SUCCESS;
            }
            checkChoices(path, flags.arguments());
            if (action.get() instanceof ValidatingAction validatingAction) {
                validatingAction.validate(flags);
            }
            action.get().run(invocation(path, flags, args));
            return ExitException.SUCCESS;
        } catch (UsageException e) {
            terminal.printlnErr("Error: " + e.getMessage());
            terminal.printlnErr(helpFormatter.usage(path));
            repeatErrorIfRequired(e.getMessage());
            return ExitException.ERROR;
        }
    }

    private void repeatErrorIfRequired(String message) {
        if (dialect.repeatsErrorAfterUsage()) terminal.printlnErr("Error: " + message);
    }

    private static void checkChoices(CommandPath path, List<String> arguments)
            throws UsageException {
        List<String> choices = path.last().choices();
        if (choices.isEmpty()) return;
        if (arguments.size() != 1) {
            throw new UsageException("accepts 1 arg(s), received " + arguments.size());
        }
        if (!choices.contains(arguments.getFirst())) {
            throw new UsageException(
                    "invalid argument "
                            + GoFormat.quote(arguments.getFirst())
                            + " for "
                            + GoFormat.quote(path.fullName()));
        }
    }

    private void printHelp(CommandPath path) {
        terminal.print(
                Latin1Strings.encodeUtf8(
                        Product.CURRENT.renameHelp(
                                dialect.helpIncludesDescription()
                                        ? helpFormatter.help(path)
                                        : helpFormatter.usage(path))));
        if (!helpFooter.isEmpty()) terminal.println(Product.CURRENT.rename(helpFooter));
    }

    private void runHelpCommand(Invocation invocation) {
        CommandPath rootPath = new CommandPath(List.of(root));
        CommandPath.Match match = rootPath.resolve(invocation.arguments());
        if (match.path().findUnknownCommand(match.args()).isPresent()) {
            List<String> quotedArgs = new ArrayList<>();
            for (String arg : invocation.arguments()) quotedArgs.add("`" + arg + "`");
            terminal.printlnErr("Unknown help topic [" + String.join(" ", quotedArgs) + "]");
            terminal.printlnErr(helpFormatter.usage(rootPath).stripTrailing());
        } else {
            printHelp(match.path());
        }
    }

    /** Formats the help lines of flags, as {@code etcdctl options} prints them. */
    public static String flagUsages(List<Flag> flags) {
        return Product.CURRENT.renameHelp(HelpFormatter.flagUsages(flags));
    }

    /**
     * Returns the program's arguments as byte strings. The JVM decodes arguments with the locale's
     * charset, which can lose bytes, so they are read from {@code /proc/self/cmdline} where
     * possible.
     *
     * @param decodedArgs the arguments of {@code main}
     */
    public static List<String> rawArguments(String[] decodedArgs) {
        try {
            String cmdline = Latin1Strings.of(Files.readAllBytes(Path.of("/proc/self/cmdline")));
            List<String> entries = Arrays.asList(cmdline.split("\0", -1));
            // Each argument ends with a NUL byte, so the last element is empty.
            int end = entries.size() - 1;
            if (end >= decodedArgs.length) return entries.subList(end - decodedArgs.length, end);
        } catch (IOException procUnavailable) {
            return toByteStrings(decodedArgs);
        }
        return toByteStrings(decodedArgs);
    }

    private static List<String> toByteStrings(String[] args) {
        return Arrays.stream(args).map(Latin1Strings::encodeUtf8).toList();
    }
}
