package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Runs the npm package {@code etcd3} (KV, transactions, watches, leases, locks, elections and
 * maintenance) against Quorate and etcd, and compares the output.
 */
@Tag("ci")
final class NodeClientIT {
    private static final Path SCRIPT_DIRECTORY = Path.of("src", "test", "node").toAbsolutePath();

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("TX-01")
    @Tag("WA-14")
    @Tag("WA-15")
    @Tag("LE-07")
    @Tag("LE-10")
    @Tag("MA-16")
    void nodeClientOutputMatchesEtcd() {
        Path directory = installClient();
        String expected = runSession(directory, members.start("etcd", Binaries.etcd37()));
        assertEquals(expected, runSession(directory, members.start("quorate", Binaries.quorate())));
    }

    /** Installs the script and its dependencies, and returns their directory. */
    private static Path installClient() {
        Path directory = Path.of("target", "node").toAbsolutePath();
        try {
            Files.createDirectories(directory);
            for (String name : List.of("package.json", "session.js")) {
                Files.write(
                        directory.resolve(name),
                        Files.readAllBytes(SCRIPT_DIRECTORY.resolve(name)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Exec.Result installResult =
                Exec.run(
                        List.of(
                                "npm",
                                "install",
                                "--prefix",
                                directory.toString(),
                                "--no-audit",
                                "--prefer-offline",
                                "--fetch-retries=1",
                                "--fetch-timeout=20000",
                                "--no-fund",
                                "--ignore-scripts"),
                        Map.of(),
                        "");
        assertEquals(0, installResult.exitCode(), installResult::stderr);
        return directory;
    }

    private static String runSession(Path directory, Member member) {
        Exec.Result result =
                Exec.run(
                        List.of(
                                "node",
                                directory.resolve("session.js").toString(),
                                "http://" + member.endpoint()),
                        Map.of(),
                        "");
        assertEquals(0, result.exitCode(), result.stdout() + result.stderr());
        return result.stdout();
    }
}
