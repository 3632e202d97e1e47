package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The data directory of a real etcd 3.4, with keys of both APIs, comes over to our server. */
@Timeout(300)
final class V2MigrationTest {
    private static final Path GUIDE = Path.of("../../docs/operations/migrate-v2-data.md");
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```sh\\n(.*?)^```$");
    private static final Pattern COMMAND =
            Pattern.compile("\\\\\"(etcdutl snapshot restore [^\\\\]*)\\\\\"");

    @RegisterExtension static final Members ETCD = Members.perClass();
    @RegisterExtension final Members members = Members.perTest();

    private static Member etcd;

    private Member running;

    @BeforeAll
    static void writeDataOfEtcd() {
        etcd = ETCD.start("etcd", Binaries.etcd34(), "--enable-v2");
        v2(etcd, "set", "/message", "Hello");
        v2(etcd, "set", "/dir/a", "1");
        v3(etcd, "put", "greeting", "hello");
        etcd.stop();
    }

    private static String v2(Member member, String... words) {
        List<String> patient = new ArrayList<>(List.of("--timeout=60s", "--total-timeout=60s"));
        patient.addAll(List.of(words));
        String url = "http://" + member.endpoint();
        return ctl(Map.of("ETCDCTL_API", "2"), url, patient.toArray(new String[0]));
    }

    private static String v3(Member member, String... words) {
        return ctl(Map.of(), member.endpoint(), words);
    }

    private static String ctl(Map<String, String> variables, String endpoint, String... words) {
        List<String> command = new ArrayList<>(List.of(words));
        command.addAll(0, List.of(Binaries.ownEtcdctl().toString(), "--endpoints", endpoint));
        Exec.Outcome outcome = Exec.run(command, variables, "");
        assertEquals(0, outcome.exit(), outcome::err);
        return outcome.out().strip();
    }

    /** Runs a line with our tools on the path. */
    private static void sh(String line) {
        Path bin = Binaries.home().resolve("bin");
        String script = "PATH=" + bin + ":$PATH\n" + line;
        Exec.Outcome outcome = Exec.run(List.of("sh", "-ec", script), Map.of(), "");
        assertEquals(0, outcome.exit(), () -> line + "\n" + outcome.out() + outcome.err());
    }

    private static void hasBoth(Member member) {
        assertEquals("Hello", v2(member, "get", "/message"));
        assertEquals("hello", v3(member, "get", "greeting", "--print-value-only"));
    }

    @Test
    @Tag("PK-29")
    void aMemberRefusesTheDirectoryWithTheCommandThatConvertsIt() {
        Member refused = members.createIn(etcd.folder(), "refused", Binaries.ours());
        refused.launch();
        assertEquals(1, refused.awaitExit());
        Matcher command = COMMAND.matcher(refused.log());
        assertTrue(command.find(), refused::report);
        sh(command.group(1));
        refused.also("--data-dir", etcd.dataDir() + ".new").start();
        hasBoth(refused);
        String self = v3(refused, "member", "list");
        assertTrue(self.contains(", m1, " + refused.peerUrl() + ", "), self);
    }

    @Test
    @Tag("SD-33")
    @Tag("CT-61")
    @Tag("C2-20")
    void theCommandsOfTheGuideDoWhatItSays() throws IOException {
        Path folder = members.folder("guide");
        List<String> blocks =
                BLOCK.matcher(Files.readString(GUIDE))
                        .results()
                        .map(block ->
                                block.group(1)
                                        .replace("/var/lib/etcd", etcd.dataDir().toString())
                                        .replace("/var/lib/quorate", folder + "/member/data")
                                        .replace("/var/backups/etcd", folder + "/backup/data"))
                        .toList();
        assertEquals(3, blocks.size());

        play(blocks.get(0));
        hasBoth(running);
        assertEquals("", v3(running, "get", "/message"));

        play(blocks.get(1));
        hasBoth(running);
        assertEquals("/message\nHello", v3(running, "get", "/message"));
        assertEquals("/dir/a\n1", v3(running, "get", "/dir", "--prefix"));

        play(blocks.get(2));
        assertEquals("Hello", v2(running, "get", "/message"));
        assertEquals("", v3(running, "get", "greeting"));
    }

    /** Types in a block of the guide, but that servers are started and stopped as tests do it. */
    private void play(String block) {
        for (String line : block.lines().toList()) {
            if (line.startsWith("systemctl stop")) {
                if (running != null) running.stop();
            } else if (line.startsWith("etcd --data-dir ")) {
                Path dataDir = Path.of(line.split(" +")[2]);
                running = members.createIn(dataDir.getParent(), "new", Binaries.ours());
                running.start();
            } else {
                sh(line);
            }
        }
    }
}
