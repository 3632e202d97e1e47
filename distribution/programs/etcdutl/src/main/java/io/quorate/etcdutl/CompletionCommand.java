package io.quorate.etcdutl;

import io.quorate.cli.Command;
import io.quorate.cli.CompletionScript;

/** The {@code completion} command, which prints a shell completion script. */
final class CompletionCommand {
    private CompletionCommand() {}

    static Command command() {
        return Command.leaf(
                        "completion [bash|zsh|fish|powershell]",
                        "Generate completion script",
                        invocation ->
                                invocation
                                        .terminal()
                                        .print(
                                                CompletionScript.of(
                                                        invocation.arguments().getFirst(),
                                                        "etcdutl")))
                .withChoices("bash", "zsh", "fish", "powershell");
    }
}
