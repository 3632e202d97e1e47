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
 * An isolated network of hosts, built from Linux network namespaces on a bridge. Each host has its
 * own addresses and ports. The network lives in a user namespace, so it needs no root privileges
 * and leaves no state on the machine. Not thread-safe.
 */
final class NamespaceNetwork implements AutoCloseable {
    /** The name server in every host's {@code /etc/resolv.conf}. */
    static final String NAME_SERVER = "10.0.1.53";

    private static final String EXTEND_PATH = "PATH=$PATH:/usr/sbin:/sbin; ";
    private static final String UNSHARE = "unshare --map-root-user --net --mount";

    /** A command that holds its namespaces until it is killed or the test JVM exits. */
    private static final String HOLD_NAMESPACES = " sh -c 'echo ready; exec cat'";

    private final List<Process> processes = new ArrayList<>();
    private final Path directory;
    private final Host bridgeHost;

    /** Creates the network, or skips the test if the system does not permit it. */
    NamespaceNetwork(Path directory) throws IOException {
        this.directory = directory;
        Path resolvConf =
                Files.writeString(
                        directory.resolve("resolv.conf"), "nameserver " + NAME_SERVER + "\n");
        assertEquals(0, Exec.run(shellCommand("ip -V"), Map.of(), "").exitCode(), "ip not found");
        String setUpCommands =
                "ip link add name switch up type bridge; mount --bind "
                        + resolvConf
                        + " /etc/resolv.conf";
        Exec.Result probe =
                Exec.run(
                        shellCommand(
                                UNSHARE + " sh -ec '" + setUpCommands + "; ip link add type veth'"),
                        Map.of(),
                        "");
        assumeTrue(probe.exitCode() == 0, "network namespaces are unavailable: " + probe.stderr());
        bridgeHost = new Host(start(UNSHARE + HOLD_NAMESPACES).pid());
        bridgeHost.run(setUpCommands);
    }

    /** Adds a host with an address in 10.0.1.0/24. */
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

    /** One host, represented by the namespaces of a process. */
    final class Host {
        private final long pid;
        private final String nsenterPrefix;

        private Host(long pid) {
            this.pid = pid;
            this.nsenterPrefix =
                    "nsenter --target " + pid + " --user --net --mount --preserve-credentials ";
        }

        /**
         * Runs shell commands on this host, asserts that they succeed, and returns their output.
         */
        String run(String commands) {
            Exec.Result result = tryRun(commands);
            assertEquals(0, result.exitCode(), () -> commands + ": " + result.stderr());
            return result.stdout();
        }

        Exec.Result tryRun(String commands) {
            return Exec.run(shellCommand(nsenterPrefix + "sh -e"), Map.of(), commands);
        }

        /** Starts a command on this host and waits for its first line, {@code ready}. */
        Process start(String command) throws IOException {
            return NamespaceNetwork.this.start(nsenterPrefix + command);
        }

        /**
         * Returns an executable script that runs a command on this host with the script's arguments
         * appended.
         */
        Path wrapperScript(String command) throws IOException {
            Path script = Files.createTempFile(directory, "program", "");
            Files.writeString(script, "#!/bin/sh\nexec " + nsenterPrefix + command + " \"$@\"\n");
            if (!script.toFile().setExecutable(true)) throw new IOException("cannot run " + script);
            return script;
        }
    }

    private Process start(String command) throws IOException {
        Process process =
                new ProcessBuilder(shellCommand(command))
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        processes.add(process);
        assertEquals("ready", process.inputReader().readLine(), command);
        return process;
    }

    private static List<String> shellCommand(String command) {
        return List.of("sh", "-c", EXTEND_PATH + "exec " + command);
    }

    @Override
    public void close() {
        processes.forEach(Processes::kill);
    }
}
