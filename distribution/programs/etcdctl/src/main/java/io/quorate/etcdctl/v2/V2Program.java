package io.quorate.etcdctl.v2;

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
    private static final int NO_SUCH_COMMAND = 3;
    private static final Flag HELP = Flag.bool("help", "show help").withShorthand("h");
    private static final Flag VERSION =
            Flag.bool("version", "print the version").withShorthand("v");

    private final Command root;
    private final String version;
    private final Terminal terminal;
    private final Map<String, String> environment;
    private final V2HelpFormatter help;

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
        this.help = new V2HelpFormatter(root, version);
    }

    /**
     * Runs one command line.
     *
     * @param args the arguments after the program name, as byte strings
     * @return the exit code
     */
    int run(List<String> args) {
        int code;
        try {
            code = dispatch(args);
        } catch (ExitException exit) {
            code = exit.code();
            if (!exit.getMessage().isEmpty()) terminal.printlnErr(exit.getMessage());
        }
        terminal.flush();
        return code;
    }

    private int dispatch(List<String> args) {
        V2FlagParser.Result global;
        try {
            global = globalFlags().parse(args);
        } catch (UsageException e) {
            return usageError("Incorrect Usage. ", e, help.rootHelp(globalFlags().flags()));
        }
        if (global.flags().contains("--version=true")) {
            terminal.println("etcdctl version: " + version);
            terminal.println("API version: 2");
            return ExitException.SUCCESS;
        }
        if (global.remainingArgs().isEmpty() || global.flags().contains("--help=true")) {
            return print(help.rootHelp(globalFlags().flags()));
        }
        return resolve(root, root.name(), global.remainingArgs(), global.flags());
    }

    private V2FlagParser globalFlags() {
        return parserFor(root.persistentFlags(), HELP, VERSION);
    }

    private static V2FlagParser parserFor(List<Flag> flags, Flag... extra) {
        List<Flag> all = new ArrayList<>(flags);
        all.addAll(List.of(extra));
        return new V2FlagParser(all);
    }

    /**
     * Descends the command tree and runs the selected command.
     *
     * @param path the full name of {@code parent}
     * @param global the global flags that were already parsed
     */
    private int resolve(Command parent, String path, List<String> args, List<String> global) {
        String name = args.getFirst();
        List<String> remainingArgs = args.subList(1, args.size());
        if (name.equals("help") || name.equals("h")) {
            return remainingArgs.isEmpty()
                    ? print(
                            parent == root
                                    ? help.rootHelp(globalFlags().flags())
                                    : help.of(parent, path))
                    : print(
                            help.of(
                                    child(parent, remainingArgs.getFirst()),
                                    path + " " + remainingArgs.getFirst()));
        }
        Command command = child(parent, name);
        String commandPath = path + " " + name;
        if (command.children().isEmpty()) return run(command, commandPath, remainingArgs, global);
        boolean helpRequested =
                remainingArgs.isEmpty() || remainingArgs.getFirst().matches("--?h(elp)?");
        return helpRequested
                ? print(help.of(command, commandPath))
                : resolve(command, commandPath, remainingArgs, global);
    }

    private static Command child(Command parent, String name) {
        Optional<Command> child =
                parent.children().stream()
                        .filter(command -> command.name().equals(name))
                        .findFirst();
        return child.orElseThrow(
                () -> new ExitException(NO_SUCH_COMMAND, "No help topic for '" + name + "'"));
    }

    private int run(Command command, String path, List<String> args, List<String> global) {
        V2FlagParser parser = parserFor(command.flags(), HELP);
        try {
            V2FlagParser.Result parsed = parser.parse(parser.moveFlagsFirst(args));
            if (parsed.flags().contains("--help=true")) return print(help.of(command, path));
            command.action().orElseThrow().run(invocation(command, global, parsed));
            return ExitException.SUCCESS;
        } catch (UsageException e) {
            return usageError("Incorrect Usage: ", e, help.of(command, path));
        }
    }

    private Invocation invocation(Command command, List<String> global, V2FlagParser.Result parsed)
            throws UsageException {
        List<Flag> flags = new ArrayList<>(globalFlags().flags());
        flags.addAll(command.flags());
        List<String> normalizedArgs = new ArrayList<>(global);
        normalizedArgs.addAll(parsed.flags());
        normalizedArgs.add("--");
        normalizedArgs.addAll(parsed.remainingArgs());
        return new Invocation(
                command,
                FlagValues.parse(flags, normalizedArgs),
                root.persistentFlags(),
                parsed.remainingArgs(),
                normalizedArgs,
                environment,
                terminal);
    }

    private int usageError(String prefix, UsageException error, String usage) {
        terminal.println(prefix + error.getMessage());
        terminal.println("");
        print(usage);
        terminal.printlnErr(error.getMessage());
        return ExitException.ERROR;
    }

    private int print(String text) {
        terminal.print(text);
        return ExitException.SUCCESS;
    }
}
