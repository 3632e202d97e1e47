package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.api.common.Latin1Strings;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.TimeUnit;

/** Runs the bash completion script in a real bash against a fake tool. */
@Tag("ci")
final class CompletionScriptIT {
    @TempDir Path directory;

    @Test
    @Tag("CT-60")
    void bashOffersCandidatesFromTool() throws IOException, InterruptedException {
        Path toolExecutable = directory.resolve("tool");
        Files.writeString(
                toolExecutable,
                """
                #!/bin/sh
                echo "$@" >>"$0.args"
                printf 'member\\nmake-mirror\\n:4\\n'
                """);
        Files.setPosixFilePermissions(toolExecutable, PosixFilePermissions.fromString("rwx------"));
        Path script = directory.resolve("script");
        Files.writeString(script, Latin1Strings.decodeUtf8(CompletionScript.of("bash", "tool")));
        String bashCommands =
                """
                source '%s'
                COMP_WORDS=('%s' -w json me)
                COMP_CWORD=3
                __tool_complete
                printf '%%s\\n' "${COMPREPLY[@]}"
                """
                        .formatted(script, toolExecutable);
        Process bash = new ProcessBuilder("/bin/bash", "-c", bashCommands).start();
        String stdout = new String(bash.getInputStream().readAllBytes());
        String stderr = new String(bash.getErrorStream().readAllBytes());
        bash.waitFor(60, TimeUnit.SECONDS);
        assertEquals("member\n", stdout, stderr);
        assertEquals(
                "__completeNoDesc -w json me\n", Files.readString(directory.resolve("tool.args")));
    }
}
