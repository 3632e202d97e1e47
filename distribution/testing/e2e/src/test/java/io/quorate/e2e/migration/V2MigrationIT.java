package io.quorate.e2e.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Migrates the data directory of etcd 3.4, with v2 and v3 keys, to Quorate. */
@Tag("ci")
final class V2MigrationIT {
    private static final Path GUIDE = Path.of("../../../docs/operations/migrate-v2-data.md");
    private static final Pattern SHELL_BLOCK = Pattern.compile("(?ms)^```sh\\n(.*?)^```$");
    private static final Pattern SUGGESTED_RESTORE_COMMAND =
            Pattern.compile("\\\\\"(etcdutl snapshot restore [^\\\\]*)\\\\\"");

    @RegisterExtension static final Members CLASS_MEMBERS = Members.perClass();
    @RegisterExtension final Members members = Members.perTest();

    private static Member etcd;

    private Member runningMember;

    @BeforeAll
    static void createEtcdDataDirectory() {
        etcd = CLASS_MEMBERS.start("etcd", Binaries.etcd34(), "--enable-v2");
        etcdctlV2(etcd, "set", "/message", "Hello");
        etcdctlV2(etcd, "set", "/dir/a", "1");
        etcdctlV3(etcd, "put", "greeting", "hello");
        etcd.stop();
    }

    private static String etcdctlV2(Member member, String... args) {
        List<String> argsWithTimeouts =
                new ArrayList<>(List.of("--timeout=60s", "--total-timeout=60s"));
        argsWithTimeouts.addAll(List.of(args));
        String url = "http://" + member.endpoint();
        return etcdctl(Map.of("ETCDCTL_API", "2"), url, argsWithTimeouts.toArray(new String[0]));
    }

    private static String etcdctlV3(Member member, String... args) {
        return etcdctl(Map.of("ETCDCTL_API", "3"), member.endpoint(), args);
    }

    private static String etcdctl(
            Map<String, String> environment, String endpoint, String... args) {
        List<String> command = new ArrayList<>(List.of(args));
        command.addAll(0, List.of(Binaries.quorateEtcdctl().toString(), "--endpoints", endpoint));
        return Exec.run(command, environment, "").output().strip();
    }

    /** Runs a shell command with Quorate's tools on the {@code PATH}. */
    private static void sh(String line) {
        Path bin = Binaries.home().resolve("bin");
        String script = "PATH=" + bin + ":$PATH\n" + line;
        Exec.Result result = Exec.run(List.of("sh", "-ec", script), Map.of(), "");
        assertEquals(0, result.exitCode(), () -> line + "\n" + result.stdout() + result.stderr());
    }

    private static void assertHasV2AndV3Keys(Member member) {
        assertEquals("Hello", etcdctlV2(member, "get", "/message"));
        assertEquals("hello", etcdctlV3(member, "get", "greeting", "--print-value-only"));
    }

    @Test
    void startupErrorIncludesWorkingConversionCommand() {
        Member member = members.createIn(etcd.directory(), "rejected", Binaries.quorate());
        member.launch();
        assertEquals(1, member.awaitExit());
        Matcher command = SUGGESTED_RESTORE_COMMAND.matcher(member.log());
        assertTrue(command.find(), member::diagnostics);
        sh(command.group(1));
        member.addFlags("--data-dir", etcd.dataDir() + ".new").start();
        assertHasV2AndV3Keys(member);
        String memberList = etcdctlV3(member, "member", "list");
        assertTrue(memberList.contains(", m1, " + member.peerUrl() + ", "), memberList);
    }

    @Test
    @Tag("SD-33")
    @Tag("CT-61")
    @Tag("C2-20")
    @Tag("PK-29")
    void guideCommandsMigrateData() throws IOException {
        Path directory = members.newDirectory("guide");
        List<String> blocks =
                SHELL_BLOCK
                        .matcher(Files.readString(GUIDE))
                        .results()
                        .map(block ->
                                block.group(1)
                                        .replace("/var/lib/etcd", etcd.dataDir().toString())
                                        .replace("/var/lib/quorate", directory + "/member/data")
                                        .replace("/var/backups/etcd", directory + "/backup/data"))
                        .toList();
        assertEquals(3, blocks.size());

        runBlock(blocks.get(0));
        assertHasV2AndV3Keys(runningMember);
        assertEquals("", etcdctlV3(runningMember, "get", "/message"));

        runBlock(blocks.get(1));
        assertHasV2AndV3Keys(runningMember);
        assertEquals("/message\nHello", etcdctlV3(runningMember, "get", "/message"));
        assertEquals("/dir/a\n1", etcdctlV3(runningMember, "get", "/dir", "--prefix"));

        runBlock(blocks.get(2));
        assertHasV2AndV3Keys(runningMember);
    }

    /** Runs a code block of the guide, but starts and stops servers through the test framework. */
    private void runBlock(String block) {
        for (String line : block.lines().toList()) {
            if (line.startsWith("systemctl stop")) {
                if (runningMember != null) runningMember.stop();
            } else if (line.startsWith("etcd --data-dir ")) {
                Path dataDir = Path.of(line.split(" +")[2]);
                runningMember = members.createIn(dataDir.getParent(), "new", Binaries.quorate());
                runningMember.start();
            } else {
                sh(line);
            }
        }
    }
}
