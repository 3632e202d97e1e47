package io.quorate.cli;

import io.quorate.api.common.Latin1Strings;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** Provides shell completion scripts, which call the tool to obtain candidates. */
public final class CompletionScript {
    private CompletionScript() {}

    /** Returns the {@code completion} command of a tool, which prints the script for a shell. */
    public static Command command(String tool) {
        return Command.leaf(
                        "completion [bash|zsh|fish|powershell]",
                        "Generate completion script",
                        invocation ->
                                invocation
                                        .terminal()
                                        .print(of(invocation.arguments().getFirst(), tool)))
                .withChoices("bash", "zsh", "fish", "powershell");
    }

    /**
     * Returns the script as a byte string.
     *
     * @param shell {@code bash}, {@code zsh}, {@code fish} or {@code powershell}
     * @param tool the name of the tool
     */
    public static String of(String shell, String tool) {
        try (InputStream script =
                CompletionScript.class.getResourceAsStream("completion." + shell)) {
            if (script == null) {
                throw new IllegalArgumentException("no completion script for shell " + shell);
            }
            return Latin1Strings.of(script.readAllBytes()).replace("@TOOL@", tool);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the completion script from the jar", e);
        }
    }
}
