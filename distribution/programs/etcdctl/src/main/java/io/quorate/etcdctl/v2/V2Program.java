package io.quorate.etcdctl.v2;

import io.quorate.api.common.Product;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.flag.UsageException;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Runs a v2 command line. etcd's v2 tool uses a different Go library than the v3 tool, so flag
 * parsing, error messages and help layout differ.
 */
final class V2Program {
    private static final int EXIT_NO_SUCH_COMMAND = 3;
    private static final Flag HELP = Flag.bool("help", "show help").withShorthand("h");
    private static final Flag VERSION =
            Flag.bool("version", "print the version").withShorthand("v");

    private final Command root;
    private final String version;
    private final Terminal terminal;
    private final Map<String, String> environment;
    private final V2HelpFormatter helpFormatter;

    /**
     * Creates a program.
     *
     * @param root the root command, whose persistent flags are the global flags
     * @param version the etcd version to report, such as {@code 3.7.3}
     */
    V2Program(Command root, String version, Terminal terminal, Map<String, String> environment) {
        this.root = root;
        this.version = version;
        this.terminal = terminal;
        this.environment = environment;
        this.helpFormatter = new V2HelpFormatter(root, version);
    }

    /**
     * Runs one command line.
     *
     * @param args the arguments after the program name, as byte strings
     * @return the exit code
     */
    int run(List<String> args) {
        int exitCode;
        try {
            exitCode = dispatch(args);
        } catch (ExitException exit) {
            exitCode = exit.code();
            if (!exit.getMessage().isEmpty()) terminal.printlnErr(exit.getMessage());
        }
        terminal.flush();
        return exitCode;
    }

    private int dispatch(List<String> args) {
        V2FlagParser.Result globalFlags;
        try {
            globalFlags = globalFlagParser().parse(args);
        } catch (UsageException e) {
            return reportUsageError(
                    "Incorrect Usage. ", e, helpFormatter.rootHelp(globalFlagParser().flags()));
        }
        if (globalFlags.flags().contains("--version=true")) {
            terminal.println(Product.CURRENT.client() + " version: " + version);
            terminal.println("API version: 2");
            return ExitException.SUCCESS;
        }
        if (globalFlags.remainingArgs().isEmpty() || globalFlags.flags().contains("--help=true")) {
            return printHelp(helpFormatter.rootHelp(globalFlagParser().flags()));
        }
        return dispatchSubcommand(
                root, root.name(), globalFlags.remainingArgs(), globalFlags.flags());
    }

    private V2FlagParser globalFlagParser() {
        return parserFor(root.persistentFlags(), HELP, VERSION);
    }

    private static V2FlagParser parserFor(List<Flag> flags, Flag... extraFlags) {
        List<Flag> allFlags = new ArrayList<>(flags);
        allFlags.addAll(List.of(extraFlags));
        return new V2FlagParser(allFlags);
    }

    /**
     * Descends the command tree and runs the selected command.
     *
     * @param path the full name of {@code parent}
     * @param globalFlags the global flags that were already parsed
     */
    private int dispatchSubcommand(
            Command parent, String path, List<String> args, List<String> globalFlags) {
        String name = args.getFirst();
        List<String> remainingArgs = args.subList(1, args.size());
        if (name.equals("help") || name.equals("h")) {
            return remainingArgs.isEmpty()
                    ? printHelp(
                            parent == root
                                    ? helpFormatter.rootHelp(globalFlagParser().flags())
                                    : helpFormatter.commandHelp(parent, path))
                    : printHelp(
                            helpFormatter.commandHelp(
                                    findChild(parent, remainingArgs.getFirst()),
                                    path + " " + remainingArgs.getFirst()));
        }
        Command command = findChild(parent, name);
        String commandPath = path + " " + name;
        if (command.children().isEmpty()) {
            return run(command, commandPath, remainingArgs, globalFlags);
        }
        boolean helpRequested =
                remainingArgs.isEmpty() || remainingArgs.getFirst().matches("--?h(elp)?");
        return helpRequested
                ? printHelp(helpFormatter.commandHelp(command, commandPath))
                : dispatchSubcommand(command, commandPath, remainingArgs, globalFlags);
    }

    private static Command findChild(Command parent, String name) {
        Optional<Command> child =
                parent.children().stream()
                        .filter(command -> command.name().equals(name))
                        .findFirst();
        return child.orElseThrow(
                () -> new ExitException(EXIT_NO_SUCH_COMMAND, "No help topic for '" + name + "'"));
    }

    private int run(Command command, String path, List<String> args, List<String> globalFlags) {
        V2FlagParser parser = parserFor(command.flags(), HELP);
        try {
            V2FlagParser.Result parsedArgs = parser.parse(parser.moveFlagsFirst(args));
            if (parsedArgs.flags().contains("--help=true")) {
                return printHelp(helpFormatter.commandHelp(command, path));
            }
            command.action().orElseThrow().run(createInvocation(command, globalFlags, parsedArgs));
            return ExitException.SUCCESS;
        } catch (UsageException e) {
            return reportUsageError(
                    "Incorrect Usage: ", e, helpFormatter.commandHelp(command, path));
        }
    }

    private Invocation createInvocation(
            Command command, List<String> globalFlags, V2FlagParser.Result parsedArgs)
            throws UsageException {
        List<Flag> flags = new ArrayList<>(globalFlagParser().flags());
        flags.addAll(command.flags());
        List<String> normalizedArgs = new ArrayList<>(globalFlags);
        normalizedArgs.addAll(parsedArgs.flags());
        normalizedArgs.add("--");
        normalizedArgs.addAll(parsedArgs.remainingArgs());
        return new Invocation(
                command,
                FlagValues.parse(flags, normalizedArgs),
                root.persistentFlags(),
                parsedArgs.remainingArgs(),
                normalizedArgs,
                environment,
                terminal);
    }

    private int reportUsageError(String prefix, UsageException error, String usage) {
        terminal.println(prefix + error.getMessage());
        terminal.println("");
        printHelp(usage);
        terminal.printlnErr(error.getMessage());
        return ExitException.ERROR;
    }

    private int printHelp(String text) {
        terminal.print(Product.CURRENT.renameAll(text));
        return ExitException.SUCCESS;
    }
}
