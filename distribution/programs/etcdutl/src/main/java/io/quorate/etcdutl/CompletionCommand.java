package io.quorate.etcdutl;

import io.quorate.cli.Command;
import io.quorate.cli.CompletionScript;

/** {@code completion} (UT-09): scripts that ask the tool itself what may come next. */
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
