package io.quorate.e2e.javaclient;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Takes the class of docs/extending/embedded-fleet.md through the steps of that guide. The JVM has
 * only the JDK modules that the embedding guide lists.
 */
@Tag("nightly")
final class FleetGuideIT {
    private static final Path GUIDES = Path.of("../../../docs/extending");
    private static final Path SCENARIO = Path.of("src/test/resources/fleet/Fleet.java");
    private static final Path JDK_BIN = Path.of(System.getProperty("java.home"), "bin");

    @Test
    void fleetGrowsIsUpgradedAndIsRestored(@TempDir Path directory) throws Exception {
        // Each voter has a loopback address instead of a host.
        String instance =
                find("embedded-fleet.md", "(?ms)^```java\\n(.*?)^```$")
                        .replace("app-{ordinal}.example.com", "127.0.73.1{ordinal}")
                        .replace("0.0.0.0", "\" + host(ordinal) + \"");
        Path source = Files.writeString(directory.resolve("Instance.java"), instance);
        String libraries = Binaries.home().resolve("lib") + "/*";
        Exec.Result compiled =
                Exec.run(
                        JDK_BIN.resolve("javac"),
                        "-proc:none",
                        "-d",
                        directory,
                        "-cp",
                        libraries,
                        source,
                        SCENARIO);
        assertEquals(0, compiled.exitCode(), compiled::toString);
        var certificates = new Certificates(directory);
        List<String> addresses =
                IntStream.rangeClosed(0, 5)
                        .mapToObj(n -> n < 5 ? "127.0.73.1" + n : "127.0.0.1")
                        .toList();
        certificates.issueForAddresses("instance", addresses);

        Exec.Result result =
                Exec.run(
                        JDK_BIN.resolve("java"),
                        "-XX:TieredStopAtLevel=1",
                        "-Xmx1g",
                        "--limit-modules=" + find("embedding.md", "--add-modules (\\S+)"),
                        "--class-path=" + directory + ":" + libraries,
                        "Fleet",
                        directory,
                        certificates.caFile(),
                        certificates.certificate("instance"),
                        certificates.key("instance"));

        assertTrue(result.stdout().endsWith("done\n"), result::toString);
    }

    /** Returns the first group of the first match in a guide. */
    static String find(String guide, String regex) throws IOException {
        String text = Files.readString(GUIDES.resolve(guide));
        return Pattern.compile(regex).matcher(text).results().findFirst().orElseThrow().group(1);
    }
}
