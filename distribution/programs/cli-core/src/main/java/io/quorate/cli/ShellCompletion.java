package io.quorate.cli;

import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagSet;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.flag.UsageException;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Implements cobra's shell completion protocol. {@code etcdctl __complete ARG...} prints the
 * candidates for the last argument, one per line with a tab and a description, followed by a colon
 * and a directive for the shell.
 */
final class ShellCompletion {
    private static final String COMPLETE_COMMAND = "__complete";
    private static final String COMPLETE_NO_DESC_COMMAND = "__completeNoDesc";

    /** The shell may also complete file names. */
    private static final int DIRECTIVE_DEFAULT = 0;

    private static final int DIRECTIVE_NO_FILE_COMPLETION = 4;

    private final CommandPath root;
    private final Terminal terminal;

    ShellCompletion(CommandPath root, Terminal terminal) {
        this.root = root;
        this.terminal = terminal;
    }

    static boolean isCompletionRequest(String arg) {
        return arg.equals(COMPLETE_COMMAND) || arg.equals(COMPLETE_NO_DESC_COMMAND);
    }

    private record Result(List<String> candidates, int directive) {}

    /** Thrown for a command line that cannot be completed. The shell then gets no candidates. */
    private static final class CompletionException extends Exception {
        private static final long serialVersionUID = 1;

        CompletionException(String message) {
            super(message, null, false, false);
        }
    }

    int run(List<String> args) {
        if (args.size() < 2) {
            terminal.printlnErr("Error: requires at least 1 arg(s), only received 0");
            return ExitException.ERROR;
        }
        Result result;
        try {
            result = complete(args.subList(1, args.size() - 1), args.getLast());
        } catch (CompletionException e) {
            terminal.printlnErr("[Debug] [Error] " + e.getMessage());
            result = new Result(List.of(), DIRECTIVE_DEFAULT);
        }
        boolean omitDescriptions = args.getFirst().equals(COMPLETE_NO_DESC_COMMAND);
        for (String candidate : result.candidates()) {
            String firstLine = candidate.lines().findFirst().orElse("");
            terminal.println(omitDescriptions ? firstLine.split("\t", 2)[0] : firstLine);
        }
        terminal.println(":" + result.directive());
        terminal.printlnErr(
                "Completion ended with directive: ShellCompDirective"
                        + (result.directive() == DIRECTIVE_NO_FILE_COMPLETION
                                ? "NoFileComp"
                                : "Default"));
        return ExitException.SUCCESS;
    }

    private Result complete(List<String> precedingArgs, String partialArg)
            throws CompletionException {
        CommandPath.Match match = root.resolve(precedingArgs);
        if (match.path().findUnknownCommand(match.args()).isPresent()) {
            throw new CompletionException(
                    "unable to find a command for arguments: ["
                            + String.join(" ", precedingArgs)
                            + "]");
        }
        CommandPath path = match.path();
        FlagSet flagSet = new FlagSet(path.flags());
        boolean afterDoubleDash = match.args().contains("--");
        if (!afterDoubleDash) {
            Optional<Result> flagValueResult =
                    completeFlagValue(path, flagSet, match.args(), partialArg);
            if (flagValueResult.isPresent()) return flagValueResult.get();
        }
        FlagValues values = parseFlags(flagSet, match.args());
        if (values.getBoolean(Command.HELP)) {
            return new Result(List.of(), DIRECTIVE_NO_FILE_COMPLETION);
        }
        if (!afterDoubleDash && partialArg.startsWith("-")) {
            return completeFlagName(path, values, partialArg);
        }
        return completeArgument(path, values, partialArg);
    }

    private static FlagValues parseFlags(FlagSet flagSet, List<String> args)
            throws CompletionException {
        try {
            return flagSet.parse(args);
        } catch (UsageException e) {
            throw new CompletionException(
                    "Error while parsing flags from args ["
                            + String.join(" ", args)
                            + "]: "
                            + e.getMessage());
        }
    }

    /** Returns the candidate values if the partial argument is the value of a flag. */
    private static Optional<Result> completeFlagValue(
            CommandPath path, FlagSet flagSet, List<String> args, String partialArg)
            throws CompletionException {
        int equalsIndex = partialArg.indexOf('=');
        boolean hasInlineValue = partialArg.startsWith("-") && equalsIndex > 0;
        if (partialArg.startsWith("-") && !hasInlineValue) return Optional.empty();
        String flagArg =
                hasInlineValue
                        ? partialArg.substring(0, equalsIndex)
                        : args.isEmpty() ? "" : args.getLast();
        if (flagArg.length() < 2 || flagArg.charAt(0) != '-') return Optional.empty();
        if (!hasInlineValue && flagArg.contains("=")) return Optional.empty();
        boolean longForm = flagArg.startsWith("--");
        String name = longForm ? flagArg.substring(2) : flagArg.substring(flagArg.length() - 1);
        if (name.isEmpty()) return Optional.empty();
        Flag flag =
                (longForm ? flagSet.get(name) : flagSet.getByShorthand(name))
                        .orElseThrow(() ->
                                new CompletionException(
                                        "Subcommand '"
                                                + path.last().name()
                                                + "' does not support flag '"
                                                + name
                                                + "'"));
        if (!hasInlineValue && flag.type() == FlagType.BOOL) return Optional.empty();
        parseFlags(flagSet, hasInlineValue ? args : args.subList(0, args.size() - 1));
        // Offer every choice; the shell script filters by prefix.
        return Optional.of(new Result(flag.choices(), DIRECTIVE_DEFAULT));
    }

    private static Result completeFlagName(CommandPath path, FlagValues values, String partialArg) {
        List<String> candidates = new ArrayList<>();
        for (Flag flag :
                path.flags().stream()
                        .filter(flag -> !flag.hidden())
                        .sorted(Comparator.comparing(Flag::name))
                        .toList()) {
            if (values.isSet(flag.name()) && !flag.type().isList()) continue;
            if (("--" + flag.name()).startsWith(partialArg)) {
                candidates.add("--" + flag.name() + "\t" + flag.usage());
            }
            if (!flag.shorthand().isEmpty() && ("-" + flag.shorthand()).startsWith(partialArg)) {
                candidates.add("-" + flag.shorthand() + "\t" + flag.usage());
            }
        }
        return new Result(candidates, DIRECTIVE_NO_FILE_COMPLETION);
    }

    private static Result completeArgument(CommandPath path, FlagValues values, String partialArg) {
        Command command = path.last();
        List<String> candidates = new ArrayList<>();
        boolean isFirstArgument = values.arguments().isEmpty();
        boolean hasLocalFlags =
                command.flags().stream().anyMatch(flag -> values.isSet(flag.name()));
        if (isFirstArgument && !hasLocalFlags) {
            command.children().stream()
                    .filter(child -> child.name().startsWith(partialArg))
                    .sorted(Comparator.comparing(Command::name))
                    .forEach(child -> candidates.add(child.name() + "\t" + child.help().summary()));
        }
        if (isFirstArgument) {
            command.choices().stream()
                    .filter(choice -> choice.startsWith(partialArg))
                    .forEach(candidates::add);
        }
        boolean hasFixedChoices =
                isFirstArgument && !(command.children().isEmpty() && command.choices().isEmpty());
        return new Result(
                candidates, hasFixedChoices ? DIRECTIVE_NO_FILE_COMPLETION : DIRECTIVE_DEFAULT);
    }
}
