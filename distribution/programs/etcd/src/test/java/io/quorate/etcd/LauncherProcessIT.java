package io.quorate.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs the launcher in a separate JVM, on the module path of this test. */
@Timeout(180)
@Tag("ci")
class LauncherProcessIT {
    @TempDir Path directory;

    @Test
    @Tag("EX-01")
    void usageErrorsExitWithEtcdStatusCodes() throws Exception {
        Process unknownFlagProcess = startEtcd("--foo");
        assertEquals(
                "flag provided but not defined: -foo", unknownFlagProcess.errorReader().readLine());
        assertEquals(2, awaitExitCode(unknownFlagProcess));
        Process strayArgumentProcess = startEtcd("foo");
        assertTrue(awaitLogLine(strayArgumentProcess, "failed to verify flags"));
        assertEquals(1, awaitExitCode(strayArgumentProcess));
    }

    /** Only the errors that etcd also has are logged with its message, "discovery failed". */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "--authentication-plugin=missing",
                "--admission-plugin=missing",
                "--audit-plugin=missing",
                "--service-plugin=missing --listen-extension-urls=http://127.0.0.1:0"
            })
    void pluginErrorIsLoggedAsAFailureToStart(String flags) throws Exception {
        String listeners =
                " --listen-peer-urls=http://127.0.0.1:0 --listen-client-urls=http://127.0.0.1:0 --advertise-client-urls=http://127.0.0.1:2379";
        Process process = startEtcd((flags + listeners).split(" "));
        String last = process.errorReader().lines().toList().getLast();
        assertTrue(last.contains("\"failed to start\"") && last.contains("plugin"), last);
        assertEquals(1, awaitExitCode(process));
    }

    @ParameterizedTest
    @ValueSource(strings = {"--", "--peer-"})
    void tlsErrorIsLoggedAsAFailureToStart(String prefix) throws Exception {
        Process process = startEtcd(prefix + "cert-file=no.pem", prefix + "key-file=no.key");
        String last = process.errorReader().lines().toList().getLast();
        assertTrue(last.contains("\"failed to start\"") && last.contains("no.pem"), last);
        assertEquals(1, awaitExitCode(process));
    }

    @ParameterizedTest
    @ValueSource(strings = {"--data-dir", "--wal-dir"})
    void backupInsideTheMembersDataIsRejected(String flag) throws Exception {
        Process process =
                startEtcd(
                        flag + "=member-data",
                        "--backup-url=" + directory.resolve("member-data/backups").toUri(),
                        "--listen-peer-urls=http://127.0.0.1:0",
                        "--listen-client-urls=http://127.0.0.1:0",
                        "--advertise-client-urls=http://127.0.0.1:2379");
        try {
            assertTrue(awaitLogLine(process, "is inside the member's data"));
            assertEquals(1, awaitExitCode(process));
        } finally {
            process.destroyForcibly();
        }
    }

    private Process startEtcd(String... arguments) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m"));
        command.addAll(List.of("-p", System.getProperty("jdk.module.path")));
        // Maven puts the jars that no module descriptor requires on the class path.
        command.addAll(List.of("-cp", System.getProperty("java.class.path")));
        command.addAll(List.of("-m", "io.quorate.etcd/io.quorate.etcd.Main"));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
        builder.redirectOutput(ProcessBuilder.Redirect.DISCARD);
        builder.environment().keySet().removeIf(name -> name.startsWith("ETCD_"));
        return builder.start();
    }

    /**
     * Reads standard error up to the first line that contains {@code text}. Returns false if the
     * process exits first.
     */
    private static boolean awaitLogLine(Process process, String text) throws IOException {
        BufferedReader stderr = process.errorReader();
        for (String line = stderr.readLine(); line != null; line = stderr.readLine()) {
            if (line.contains(text)) return true;
        }
        return false;
    }

    private static int awaitExitCode(Process process) throws InterruptedException {
        if (!process.waitFor(60, TimeUnit.SECONDS)) process.destroyForcibly();
        return process.waitFor();
    }
}
