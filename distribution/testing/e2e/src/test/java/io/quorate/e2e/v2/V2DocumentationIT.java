package io.quorate.e2e.v2;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.SessionScript;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs the v2 examples from etcd's documentation and from docs/reference/v2-api.md, using curl and
 * etcdctl 3.4.
 */
@Tag("nightly")
final class V2DocumentationIT {
    private static final Path GUIDE = Path.of("../../../docs/reference/v2-api.md");
    private static final Pattern CONSOLE_BLOCK = Pattern.compile("(?ms)^```console\\n(.*?)^```$");
    private static final Pattern EXAMPLE = Pattern.compile("(?m)^\\$ (.*)\\n((?:(?!\\$ ).*\\n)*)");

    /** Both servers advertise this URL so that they derive the same IDs. It is never dialed. */
    private static final String PEER_URL = "http://127.0.0.1:2380";

    /** Fields that differ between servers, and counters that include etcd's internal requests. */
    private static final Pattern VARIABLE_FIELDS =
            Pattern.compile(
                    "(?<=\"(gets|sets|create)(Success|Fail)\":)\\d+|\"(expiration|startTime|uptime)\":\"[^\"]*\"|(?<=\"id\":\")[0-9a-f]+(?=\",\"name\":\"\")");

    @RegisterExtension final Members members = Members.perTest();

    private Member startServer(String name, Path executable) {
        Member member =
                members.create(
                                name,
                                executable,
                                "--initial-advertise-peer-urls=" + PEER_URL,
                                "--initial-cluster=m1=" + PEER_URL)
                        .withEnv("ETCD_ENABLE_V2", "true");
        member.start();
        return member;
    }

    @ParameterizedTest
    @ValueSource(strings = {"v2-examples", "v2-cluster"})
    void documentedCommandsMatchEtcd(String scriptName) {
        Member etcd = startServer("etcd", Binaries.etcd34());
        Member quorate = startServer("quorate", Binaries.quorate());
        List<Executable> checks = new ArrayList<>();
        for (SessionScript.Command command : SessionScript.read(scriptName).commands()) {
            // Run both concurrently, because some commands are slow.
            var expected =
                    CompletableFuture.supplyAsync(() -> runShellCommand(etcd, command.text()));
            Exec.Result actual = runShellCommand(quorate, command.text());
            checks.add(() -> assertEquals(expected.join(), actual, command.text()));
            expected.join();
        }
        assertAll(checks);
    }

    /** Uses a new server, as the guide's examples assume. */
    @Test
    void guideExamplesProduceDocumentedOutput() throws IOException {
        Member member = startServer("guide", Binaries.quorate());
        String expected = "";
        List<String> responses = new ArrayList<>();
        Matcher blocks = CONSOLE_BLOCK.matcher(Files.readString(GUIDE));
        while (blocks.find()) {
            expected += blocks.group(1);
            Matcher example = EXAMPLE.matcher(blocks.group(1));
            while (example.find()) {
                responses.add(
                        "$ "
                                + example.group(1)
                                + "\n"
                                + runShellCommand(member, example.group(1)).stdout());
            }
        }
        assertEquals(normalize(member, expected), String.join("", responses));
    }

    private static Exec.Result runShellCommand(Member member, String line) {
        String etcdctlDirectory = Binaries.etcdctl34().getParent().toString();
        Map<String, String> environment =
                Map.of(
                        "ETCDCTL_API",
                        "2",
                        "ETCDCTL_ENDPOINTS",
                        "http://" + member.endpoint(),
                        "PATH",
                        etcdctlDirectory + ":" + System.getenv("PATH"));
        String commandLine =
                line.replace("127.0.0.1:2379", member.endpoint())
                        .replace("localhost:2379", member.endpoint());
        // Suppress curl's progress meter, and lengthen etcdctl's timeouts.
        String silentCommandLine =
                commandLine
                        .replaceFirst("^curl ", "curl -s ")
                        .replaceFirst("^etcdctl ", "etcdctl --timeout=60s --total-timeout=60s ");
        Exec.Result result = Exec.run(List.of("sh", "-c", silentCommandLine), environment, "");
        return new Exec.Result(
                result.exitCode(),
                normalize(member, result.stdout()),
                normalize(member, result.stderr()));
    }

    private static String normalize(Member member, String text) {
        return VARIABLE_FIELDS
                .matcher(text.replace(member.endpoint(), "127.0.0.1:2379"))
                .replaceAll("*");
    }
}
