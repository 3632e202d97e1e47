package io.quorate.etcdctl.command.utility;

import io.quorate.api.common.EtcdRelease;
import io.quorate.api.common.Product;
import io.quorate.cli.Command;
import io.quorate.cli.CompletionScript;
import io.quorate.cli.Program;
import io.quorate.cli.flag.Flag;
import io.quorate.etcdctl.connection.GlobalFlags;

import java.util.ArrayList;
import java.util.List;

/** The {@code version}, {@code options} and {@code completion} commands. */
public final class UtilityCommands {
    private static final String VERSION = EtcdRelease.VERSION;
    private static final String API_VERSION = VERSION.substring(0, VERSION.lastIndexOf('.'));
    private static final String COMPLETION_DESCRIPTION =
            """
            To load completions:

            Bash:

              $ source <(etcdctl completion bash)

              # To load completions for each session, execute once:
              # Linux:
              $ etcdctl completion bash > /etc/bash_completion.d/etcdctl
              # macOS:
              $ etcdctl completion bash > /usr/local/etc/bash_completion.d/etcdctl

            Zsh:

              # If shell completion is not already enabled in your environment,
              # you will need to enable it.  You can execute the following once:

              $ echo "autoload -U compinit; compinit" >> ~/.zshrc

              # To load completions for each session, execute once:
              $ etcdctl completion zsh > "${fpath[1]}/_etcdctl"

              # You will need to start a new shell for this setup to take effect.

            fish:

              $ etcdctl completion fish | source

              # To load completions for each session, execute once:
              $ etcdctl completion fish > ~/.config/fish/completions/etcdctl.fish

            PowerShell:

              PS> etcdctl completion powershell | Out-String | Invoke-Expression

              # To load completions for every new session, run:
              PS> etcdctl completion powershell > etcdctl.ps1
              # and source this file from your PowerShell profile.
            """;

    private UtilityCommands() {}

    public static Command version() {
        return Command.leaf(
                "version",
                "Prints the version of etcdctl",
                invocation -> {
                    invocation
                            .terminal()
                            .println(Product.CURRENT.client() + " version: " + VERSION);
                    invocation.terminal().println("API version: " + API_VERSION);
                });
    }

    public static Command options() {
        return Command.leaf(
                "options",
                "Show the global command-line flags",
                invocation -> {
                    List<Flag> visibleFlags = new ArrayList<>();
                    for (Flag flag : GlobalFlags.ALL) visibleFlags.add(flag.withHidden(false));
                    invocation
                            .terminal()
                            .print("The following options can be passed to any command:\n\n");
                    invocation.terminal().print(Program.flagUsages(visibleFlags));
                });
    }

    public static Command completion() {
        return CompletionScript.command(Product.CURRENT.client())
                .withDescription(COMPLETION_DESCRIPTION);
    }
}
