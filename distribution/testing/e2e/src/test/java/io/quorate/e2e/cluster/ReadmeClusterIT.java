package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.Processes;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs the commands of {@code docs/getting-started/local-cluster.md} verbatim, except for the
 * ports, with etcd's own etcdctl.
 */
@Tag("ci")
final class ReadmeClusterIT {
    private static final Path GUIDE = Path.of("../../../docs/getting-started/local-cluster.md");
    private static final Pattern SHELL_BLOCK = Pattern.compile("(?ms)^```sh\\n(.*?)^```$");
    private static final Pattern LOOPBACK_ADDRESS = Pattern.compile("(127\\.0\\.0\\.1:)(\\d+)");

    /** Matches the row of the status table for a member that is the leader and not a learner. */
    private static final String LEADER_ROW =
            "(?m)^.*http://127\\.0\\.0\\.1:(\\d+) .*\\btrue\\b.*\\bfalse\\b.*$";

    private static final String STATUS_COMMAND = "etcdctl endpoint status --cluster -w table";

    @RegisterExtension final Members members = Members.perTest();

    private final Map<String, Integer> ports = new HashMap<>();
    private final List<Process> processes = new ArrayList<>();
    private Path directory;

    @AfterEach
    void killProcesses() {
        processes.forEach(Processes::kill);
    }

    @Test
    @Tag("CS-01")
    @Tag("PK-24")
    @Tag("SD-22")
    @Tag("SD-05")
    @Tag("SD-23")
    @Tag("SD-31")
    void documentedCommandsFormClusterThatSurvivesLeaderKill() throws IOException {
        directory = members.newDirectory("readme");
        List<String> blocks = readShellBlocks();
        String[] startCommands = blocks.get(0).split("(?m)^(?=etcd )");
        assertEquals(4, startCommands.length, blocks.get(0));
        for (int i = 1; i < startCommands.length; i++) {
            startMember(startCommands[0] + "exec " + startCommands[i]);
        }

        String[] lines = blocks.get(1).strip().split("\n");
        String exportEndpoints = lines[0];
        assertTrue(exportEndpoints.startsWith("export ETCDCTL_ENDPOINTS="), exportEndpoints);
        await(() -> runShell(exportEndpoints, "etcdctl endpoint health").exitCode() == 0);
        Map<String, String> outputs = new HashMap<>();
        for (int i = 1; i < lines.length; i++) {
            String line = lines[i];
            // Retry, because any command may hit an election on a slow machine.
            await(() -> {
                Exec.Result result = runShell(exportEndpoints, line);
                outputs.put(line, result.stdout());
                boolean hasOneLeader =
                        !line.equals(STATUS_COMMAND)
                                || countMatches(LEADER_ROW, result.stdout()) == 1;
                return result.exitCode() == 0 && hasOneLeader;
            });
        }
        assertEquals(3, countMatches("\\bstarted\\b", outputs.get("etcdctl member list -w table")));
        String status = outputs.get(STATUS_COMMAND);

        // Reads and writes must continue after the leader is killed.
        Matcher leaderRow = Pattern.compile(LEADER_ROW).matcher(status);
        assertTrue(leaderRow.find(), status);
        killMemberOnPort(Integer.parseInt(leaderRow.group(1)));
        await(() -> runShell(exportEndpoints, "etcdctl put greeting again").exitCode() == 0);
        await(() ->
                runShell(exportEndpoints, "etcdctl get greeting --print-value-only")
                        .stdout()
                        .strip()
                        .equals("again"));
    }

    /** Returns the section's code blocks, with free ports substituted. */
    private List<String> readShellBlocks() throws IOException {
        String text = Files.readString(GUIDE);
        int begin = text.indexOf("## Start the members");
        String section = text.substring(begin, text.indexOf("\n## ", begin));
        List<String> blocks = new ArrayList<>();
        Matcher block = SHELL_BLOCK.matcher(section);
        while (block.find()) {
            blocks.add(
                    LOOPBACK_ADDRESS
                            .matcher(block.group(1))
                            .replaceAll(match -> match.group(1) + substitutePort(match.group(2))));
        }
        return blocks;
    }

    private int substitutePort(String documentedPort) {
        return ports.computeIfAbsent(documentedPort, unused -> Member.freePort());
    }

    private void startMember(String script) throws IOException {
        String resolvedScript = script.replace("exec etcd", "exec " + Binaries.quorate());
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", resolvedScript);
        builder.environment().keySet().removeIf(key -> key.startsWith("ETCD"));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.redirectErrorStream(true);
        builder.redirectOutput(directory.resolve("log" + processes.size()).toFile());
        processes.add(builder.directory(directory.toFile()).start());
    }

    /** Kills the process that listens for clients on this port. */
    private void killMemberOnPort(int port) {
        for (Process process : processes) {
            String command = process.info().commandLine().orElse("");
            if (command.contains("--listen-client-urls http://127.0.0.1:" + port)) {
                Processes.kill(process);
                return;
            }
        }
        throw new AssertionError("no member listens on port " + port);
    }

    private Exec.Result runShell(String preamble, String command) {
        Path etcdctl = Binaries.etcdctl37();
        String script =
                "etcdctl() { " + etcdctl + " \"$@\"; }\n" + preamble + "\n" + command + "\n";
        return Exec.run(List.of("sh", "-ec", script), Map.of(), "");
    }

    private void await(Callable<Boolean> condition) {
        Wait.until(condition, () -> ReleaseArtifacts.sh(directory, "cat log*"));
    }

    private static int countMatches(String pattern, String text) {
        return (int) Pattern.compile(pattern).matcher(text).results().count();
    }
}
