package io.quorate.e2e.framework;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * An isolated network of hosts, built from Linux network namespaces on a bridge. Each host has its
 * own addresses and ports. The network leaves no state on the machine. Thread-safe.
 */
public final class NamespaceNetwork implements AutoCloseable {
    /** The name server in every host's {@code /etc/resolv.conf}. */
    public static final String NAME_SERVER = "10.0.1.53";

    private static final String EXTEND_PATH = "PATH=$PATH:/usr/sbin:/sbin; ";

    /** A command that holds its namespaces until it is killed or the test JVM exits. */
    private static final String HOLD_NAMESPACES = " sh -c 'echo ready; exec cat'";

    private final List<Process> processes = new CopyOnWriteArrayList<>();
    private final Path directory;
    private final Host bridgeHost;

    /**
     * Creates the network in a user namespace, which needs no privileges but has only the user
     * root. Skips the test if the system does not permit it.
     */
    public NamespaceNetwork(Path directory) throws IOException {
        this.directory = directory;
        String unshare = "unshare --net --mount --map-root-user";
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
                                unshare + " sh -ec '" + setUpCommands + "; ip link add type veth'"),
                        Map.of(),
                        "");
        assumeTrue(probe.exitCode() == 0, "network namespaces are unavailable: " + probe.stderr());
        bridgeHost = new Host(start(unshare + HOLD_NAMESPACES));
        bridgeHost.run(setUpCommands);
    }

    /** Adds a host with an address in 10.0.1.0/24. All hosts share one mount namespace. */
    public Host addHost(String address) throws IOException {
        Host host = new Host(bridgeHost.start("unshare --net" + HOLD_NAMESPACES));
        bridgeHost.run(
                "ip link add name to%d up master switch type veth peer name eth0 netns %<d"
                        .formatted(host.holder.pid()));
        host.run(
                "ip address add "
                        + address
                        + "/24 dev eth0; ip link set eth0 up; ip link set lo up");
        return host;
    }

    /** One host, represented by the namespaces of a process. */
    public final class Host implements AutoCloseable {
        private final Process holder;
        private final String nsenterPrefix;

        private Host(Process holder) {
            this.holder = holder;
            this.nsenterPrefix =
                    "nsenter --target "
                            + holder.pid()
                            + " --net --mount --user --preserve-credentials ";
        }

        /**
         * Runs shell commands on this host, asserts that they succeed, and returns their output.
         */
        public String run(String commands) {
            Exec.Result result = tryRun(commands);
            assertEquals(0, result.exitCode(), () -> commands + ": " + result.stderr());
            return result.stdout();
        }

        public Exec.Result tryRun(String commands) {
            return Exec.run(shellCommand(nsenterPrefix + "sh -e"), Map.of(), commands);
        }

        /** Starts a command on this host and waits for its first line, {@code ready}. */
        public Process start(String command) throws IOException {
            return NamespaceNetwork.this.start(nsenterPrefix + command);
        }

        /**
         * Returns an executable script that runs a command on this host with the script's arguments
         * appended.
         */
        public Path wrapperScript(String command) throws IOException {
            Path script = Files.createTempFile(directory, "program", "");
            Files.writeString(script, "#!/bin/sh\nexec " + nsenterPrefix + command + " \"$@\"\n");
            if (!script.toFile().setExecutable(true)) throw new IOException("cannot run " + script);
            return script;
        }

        /** Takes the host off the network, once its processes have exited. */
        @Override
        public void close() {
            Processes.kill(holder);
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
