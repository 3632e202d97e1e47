package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs the commands of {@code docs/extending/plugin-templates.md} on free ports: builds the plugin
 * templates outside the reactor, installs them, and runs a cluster on all three. It runs a subset
 * of each TCK; {@code -Dquorate.templates.tck='*'} runs every test.
 */
@Tag("nightly")
class PluginGuidesIT {
    private static final String TCK_TESTS =
            System.getProperty(
                    "quorate.templates.tck",
                    "FullDiskTest,FaultTest#*Torn*,InstallTest,DiscoveryTest,TransportTest#messagesFlow*");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Timeout(900)
    void pluginTemplatesPassTcksAndRunACluster() throws Exception {
        Path directory = members.newDirectory("templates");
        Release release = Release.stagedOrStandIn(members.newDirectory("release"));
        Map<String, String> environment = release.environment(directory);
        environment.merge("MAVEN_OPTS", " -Dtest=" + TCK_TESTS, String::concat);
        // The other builds run the TCKs on JUnit 6.
        environment.merge(
                "MAVEN_OPTS",
                " -Djunit.version=" + ExternalProjectsIT.OLDEST_JUNIT,
                String::concat);

        String output = VendorGuideIT.runScript(script(release), directory, environment);

        for (String plugin : List.of("acme", "directory", "qos")) {
            assertTrue(output.contains("installed " + plugin + " 1.0.0"), output);
        }
        assertTrue(output.contains("greeting\nhello\n"), output);
        Path project = directory.resolve("my-plugins");
        assertTrue(
                Files.readString(project.resolve("b.etcd/member/state/STAMP"))
                        .startsWith("plugin=acme\n"));
        Path report =
                project.resolve(
                        "storage/target/surefire-reports/TEST-com.example.storage.FullDiskTest.xml");
        assertTrue(
                Files.readString(report).contains("the provider has no Raft log"),
                "the TCK must report what it skips");
    }

    private static String script(Release release) throws IOException {
        String guide = release.guide("extending/plugin-templates.md");
        String commands =
                VendorGuideIT.SHELL_BLOCK
                        .matcher(guide)
                        .results()
                        .map(block -> block.group(1))
                        .collect(Collectors.joining());
        Map<String, String> freePorts = new HashMap<>();
        return "set -eu\ntrap 'kill -9 ${a-} ${b-} 2>/dev/null || true' EXIT\n"
                + Pattern.compile(":\\d{5}")
                        .matcher(commands)
                        .replaceAll(port ->
                                freePorts.computeIfAbsent(
                                        port.group(), _ -> ":" + Member.freePort()));
    }
}
