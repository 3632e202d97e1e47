package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Runs the README's Java program and the page "Four uses". {@code .ci/run} runs the rest. */
@Tag("ci")
final class ReadmeUsesIT {
    private static final Path SOURCES = Path.of(System.getProperty("quorate.base", ""));
    private static final Pattern SHELL_BLOCK = Pattern.compile("(?ms)^```sh\\n(.*?)\\n```$");
    private static final Pattern JAVA_BLOCK = Pattern.compile("(?ms)^```java\\n(.*?)\\n```$");

    @RegisterExtension final Members members = Members.perTest();

    private final Path directory = members.newDirectory("readme");
    private final Member member = members.createIn(directory, "default", Binaries.quorate());

    @Test
    void javaProgramWritesItsReport() throws IOException {
        String readme = Files.readString(SOURCES.resolve("README.md"));
        String section = readme.substring(readme.indexOf("## Hold a lock in Java"));
        Files.writeString(directory.resolve("Report.java"), firstBlock(JAVA_BLOCK, section));
        Files.createSymbolicLink(
                directory.resolve("distribution"), SOURCES.resolve("distribution"));
        member.start();

        String command = firstBlock(SHELL_BLOCK, section).replace("localhost:2379", "$2");
        ReleaseArtifacts.sh(
                directory,
                "PATH=$1/bin:$PATH; " + command,
                System.getProperty("java.home"),
                member.endpoint());

        assertEquals(
                "reports/latest\n42 pages\n",
                ReleaseArtifacts.sh(
                        directory,
                        "$1/bin/etcdctl --command-timeout=60s --endpoints=$2 get --prefix ''",
                        Binaries.home().toAbsolutePath(),
                        member.endpoint()));
    }

    private static String firstBlock(Pattern block, String text) {
        return block.matcher(text).results().findFirst().orElseThrow().group(1);
    }

    @Test
    void oneMemberKeepsItsDataThroughAllUses() throws IOException {
        String page = Files.readString(SOURCES.resolve("docs/getting-started/four-uses.md"));
        List<String> blocks =
                SHELL_BLOCK.matcher(page).results().map(block -> block.group(1)).toList();
        assertEquals(4, blocks.size());
        Files.createSymbolicLink(
                directory.resolve("distribution"), SOURCES.resolve("distribution"));

        run(blocks.get(0));
        etcdctl("put greeting hello");

        run(blocks.get(1));
        assertTrue(member.log().contains("changed storage backend"), member::log);

        run(blocks.get(2));
        assertTrue(member.log().contains("starting custom distribution"), member::log);
        assertFalse(
                ReleaseArtifacts.sh(directory, "ls target/acme-1.0.0/lib")
                        .contains("opentelemetry-sdk"));

        int servicePort = Member.freePort();
        run(blocks.get(3).replace(":2390", ":" + servicePort));
        ReleaseArtifacts.sh(
                directory, "curl -fsS http://127.0.0.1:$1/registry/v1/services/web", servicePort);
        assertEquals("greeting\nhello\n", etcdctl("get greeting"));
    }

    /** Stops the member, and runs a block whose last line starts it again. */
    private void run(String block) {
        if (member.isAlive()) member.stop();
        int lastLine = block.lastIndexOf('\n') + 1;
        ReleaseArtifacts.sh(directory, block.substring(0, lastLine));
        // The launcher gets the executable as $0, and the flags for free ports after it.
        member.withLauncher(
                        "sh",
                        "-c",
                        "cd '%s' && exec %s \"$@\"".formatted(directory, block.substring(lastLine)))
                .start();
    }

    private String etcdctl(String arguments) {
        return ReleaseArtifacts.sh(
                directory,
                "target/quorate/bin/etcdctl --command-timeout=60s --endpoints=$1 " + arguments,
                member.endpoint());
    }
}
