package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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
 * Does what {@code docs/extending/plugin-templates.md} says, on free ports: builds the skeletons
 * outside the reactor, installs them, and runs a cluster on all three. It runs a part of each kit;
 * {@code -Dskeletons.kit='*'} runs all of them.
 */
@Tag("packaging")
class PluginGuidesTest {
    private static final Path SOURCES = Path.of(System.getProperty("quorate.base", ""));
    private static final String KIT =
            System.getProperty(
                    "skeletons.kit",
                    "FullDiskTest,FaultTest#*Torn*,InstallTest,DiscoveryTest,TransportTest#both*");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void theSkeletonsPassTheirKitsAndCarryACluster() throws Exception {
        Path folder = members.folder("skeletons");
        Map<String, String> environment = new HashMap<>(VendorGuideTest.environment(folder));
        environment.keySet().removeIf(name -> name.startsWith("ETCD"));
        environment.merge("MAVEN_OPTS", " -Dtest=" + KIT, String::concat);
        // All these processes are short-lived.
        environment.put("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1");

        String output = VendorGuideTest.run(script(), folder, environment);

        for (String plugin : List.of("acme", "folder", "marked")) {
            assertTrue(output.contains("installed " + plugin + " 1.0.0"), output);
        }
        assertTrue(output.contains("greeting\nby three plugins\n"), output);
        Path project = folder.resolve("mine");
        assertTrue(
                Files.readString(project.resolve("b.etcd/member/state/STAMP"))
                        .startsWith("plugin=acme\n"));
        Path report =
                project.resolve(
                        "storage/target/surefire-reports/TEST-com.example.storage.FullDiskTest.xml");
        assertTrue(Files.readString(report).contains("holds no log"), "the kit says what it skips");
    }

    private static String script() throws IOException {
        String guide = Files.readString(SOURCES.resolve("docs/extending/plugin-templates.md"));
        String commands =
                VendorGuideTest.COMMANDS
                        .matcher(guide)
                        .results()
                        .map(block -> block.group(1))
                        .collect(Collectors.joining());
        Map<String, String> free = new HashMap<>();
        return "set -eu\ntrap 'kill -9 ${a-} ${b-} 2>/dev/null || true' EXIT\n"
                + Pattern.compile(":\\d{5}")
                        .matcher(commands)
                        .replaceAll(port ->
                                free.computeIfAbsent(port.group(), _ -> ":" + Member.freePort()));
    }
}
