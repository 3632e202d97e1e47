package io.quorate.e2e.javaclient;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Compiles and runs the code of docs/getting-started/java-applications.md. */
@Tag("ci")
final class JavaGuideIT {
    private static final Path GUIDE = Path.of("../../../docs/getting-started/java-applications.md");
    private static final Pattern CODE = Pattern.compile("(?ms)^```java\\n(.*?)^```$");

    @RegisterExtension final Members members = Members.perTest();

    private static List<String> codeIn(String text) {
        return CODE.matcher(text).results().map(match -> match.group(1)).toList();
    }

    @Test
    void examplesRunAsOneProgram(@TempDir Path directory) throws IOException {
        List<String> blocks = codeIn(Files.readString(GUIDE));
        var statements = new StringBuilder();
        var methods = new StringBuilder();
        for (String block : blocks.subList(1, blocks.size())) {
            (block.startsWith("static ") ? methods : statements).append(block);
        }
        // Lets the job write once, before the client is closed.
        statements.append(
                "while (client.kv().get(\"schedule/last-run\").isEmpty()) Thread.yield();\n");
        String end = "        }\n    }\n";
        Path source = directory.resolve("Main.java");
        Files.writeString(source, blocks.getFirst().replace(end, statements + end + methods));
        Member member = members.start("guide", Binaries.quorate());

        Exec.Result result =
                Exec.run(
                        Path.of(System.getProperty("java.home"), "bin", "java"),
                        "-XX:TieredStopAtLevel=1",
                        "--source=21",
                        "--class-path=" + Binaries.home().resolve("lib") + "/*",
                        source,
                        member.endpoint());

        for (String line : List.of("hello", "{settings/color=blue}", "page 2, token ")) {
            assertTrue(result.output().contains(line), result::toString);
        }
        try (Client client = Client.connect(ClientConfig.of(member.endpoint()))) {
            // The keys of locks, the election, the registration and the session are gone.
            assertEquals(
                    List.of(
                            "archive/7/owner",
                            "counter",
                            "greeting",
                            "reports/latest",
                            "schedule/last-run",
                            "settings/color"),
                    client.kv().scan("").stream().map(kv -> kv.getKey().toStringUtf8()).toList());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "Compare and swap, 2",
        "'Read, modify and write', 1",
        "List a prefix, 1",
        "Use a namespace, 1",
        "Keep a local copy of a prefix, 1",
        "Hold a lock, 3",
        "Run a job on one instance, 2",
        "Register an instance, 1"
    })
    void commonTaskTakesFewLines(String heading, int maxLines) throws IOException {
        String guide = Files.readString(GUIDE);
        String code = codeIn(guide.substring(guide.indexOf("# " + heading + "\n"))).getFirst();
        assertTrue(code.lines().count() <= maxLines, code);
    }
}
