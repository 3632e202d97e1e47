package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Processes;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Machines at a switch, as network namespaces of Linux at a bridge: each has its own addresses and
 * all ports, and none has a way out. They lie in a user namespace, so root is not needed and
 * nothing stays behind. One thread.
 */
final class NamespaceNetwork implements AutoCloseable {
    /** The address that every machine has in its {@code /etc/resolv.conf}. */
    static final String NAME_SERVER = "10.0.1.53";

    private static final String TOOLS = "PATH=$PATH:/usr/sbin:/sbin; ";
    private static final String UNSHARE = "unshare --map-root-user --net --mount";

    /** Keeps its namespaces until it is killed, or the test's process ends. */
    private static final String HOLD_NAMESPACES = " sh -c 'echo ready; exec cat'";

    private final List<Process> processes = new ArrayList<>();
    private final Path directory;
    private final Host bridgeHost;

    /** Skips the test where the system allows no such network. */
    NamespaceNetwork(Path directory) throws IOException {
        this.directory = directory;
        Path resolver =
                Files.writeString(
                        directory.resolve("resolv.conf"), "nameserver " + NAME_SERVER + "\n");
        String setUp =
                "ip link add name switch up type bridge; mount --bind "
                        + resolver
                        + " /etc/resolv.conf";
        Exec.Result probe =
                Exec.run(
                        shell(UNSHARE + " sh -ec '" + setUp + "; ip link add type veth'"),
                        Map.of(),
                        "");
        assumeTrue(
                probe.exitCode() == 0,
                "no network namespaces with iproute2 here: " + probe.stderr());
        bridgeHost = new Host(start(UNSHARE + HOLD_NAMESPACES).pid());
        bridgeHost.run(setUp);
    }

    /** A new machine with an address of 10.0.1.0/24. */
    Host addHost(String address) throws IOException {
        Host host = new Host(bridgeHost.start("unshare --net" + HOLD_NAMESPACES).pid());
        bridgeHost.run(
                "ip link add name to%d up master switch type veth peer name eth0 netns %<d"
                        .formatted(host.pid));
        host.run(
                "ip address add "
                        + address
                        + "/24 dev eth0; ip link set eth0 up; ip link set lo up");
        return host;
    }

    /** The namespaces of one process. */
    final class Host {
        private final long pid;
        private final String enter;

        private Host(long pid) {
            this.pid = pid;
            this.enter =
                    "nsenter --target " + pid + " --user --net --mount --preserve-credentials ";
        }

        /** Runs commands of the shell here, which must succeed; what they print. */
        String run(String commands) {
            Exec.Result result = tryRun(commands);
            assertEquals(0, result.exitCode(), () -> commands + ": " + result.stderr());
            return result.stdout();
        }

        Exec.Result tryRun(String commands) {
            return Exec.run(shell(enter + "sh -e"), Map.of(), commands);
        }

        /** Starts a command here and waits for its first line, {@code ready}. */
        Process start(String command) throws IOException {
            return NamespaceNetwork.this.start(enter + command);
        }

        /** An executable file that runs a command here, with its own arguments behind it. */
        Path wrapperScript(String command) throws IOException {
            Path script = Files.createTempFile(directory, "program", "");
            Files.writeString(script, "#!/bin/sh\nexec " + enter + command + " \"$@\"\n");
            if (!script.toFile().setExecutable(true)) throw new IOException("cannot run " + script);
            return script;
        }
    }

    private Process start(String command) throws IOException {
        Process process =
                new ProcessBuilder(shell(command))
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        processes.add(process);
        assertEquals("ready", process.inputReader().readLine(), command);
        return process;
    }

    private static List<String> shell(String command) {
        return List.of("sh", "-c", TOOLS + "exec " + command);
    }

    @Override
    public void close() {
        processes.forEach(Processes::kill);
    }
}
