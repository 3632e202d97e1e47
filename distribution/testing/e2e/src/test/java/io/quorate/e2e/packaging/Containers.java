package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.ReleaseArtifacts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs an unpacked image like {@code docker run --read-only}, using only Linux namespaces. Each
 * container has its own mounts, PID 1, host name and IP address, and the image's environment and
 * working directory. The containers share an isolated network.
 */
final class Containers implements AutoCloseable {
    private static final int TIMEOUT_SECONDS = 180;
    private static final String START_SCRIPT =
            """
            root=$1 hosts=$2 volume=$3 place=$4 secrets=$5 name=$6; shift 6
            echo "$name" >/proc/sys/kernel/hostname
            mkdir -p "$root/run/secrets"
            touch "$root/etc/hosts"
            mount --bind -o ro "$root" "$root"
            mount -t proc proc "$root/proc"
            mount --rbind /dev "$root/dev"
            mount --bind -o ro "$hosts" "$root/etc/hosts"
            mount --bind -o ro "$secrets" "$root/run/secrets"
            [ -d "$volume" ] || cp -a "$root$place" "$volume"
            mount --bind "$volume" "$root$place"
            exec "$@"
            """;
    private static final String CONNECT_SCRIPT =
            """
            nsenter -t $1 -n ip link add to$3 master net up type veth peer name eth0 netns $2
            nsenter -t $2 -n sh -ec "ip address add 10.0.0.$3/24 dev eth0; ip link set eth0 up; ip link set lo up"
            """;

    private final Path root;
    private final Object config;
    private final String user;
    private final Path directory;
    private final Map<String, Long> namespacePids = new HashMap<>();
    private final List<Process> processes = new ArrayList<>();

    /**
     * Creates the network.
     *
     * @param config the {@code config} object of the image configuration
     * @param user the user and group IDs, separated by a colon
     * @param names the container names, which get the addresses 10.0.0.1, 10.0.0.2 and so on
     */
    Containers(Path root, Object config, String user, Path directory, String... names)
            throws IOException {
        this.root = root;
        this.config = config;
        this.user = user;
        this.directory = directory;
        long bridgeNamespacePid = newNetworkNamespace();
        ReleaseArtifacts.sh(
                directory, "nsenter -t $1 -n ip link add net up type bridge", bridgeNamespacePid);
        List<String> hosts = new ArrayList<>(List.of("127.0.0.1 localhost"));
        for (String name : names) {
            namespacePids.put(name, newNetworkNamespace());
            ReleaseArtifacts.sh(
                    directory,
                    CONNECT_SCRIPT,
                    bridgeNamespacePid,
                    namespacePids.get(name),
                    namespacePids.size());
            hosts.add("10.0.0." + namespacePids.size() + " " + name);
        }
        Files.write(directory.resolve("hosts"), hosts);
        Files.createDirectory(directory.resolve("secrets"));
    }

    /** Gives all containers a file in {@code /run/secrets}, as Compose does. */
    void addSecret(String name, String content) throws IOException {
        Files.writeString(directory.resolve("secrets").resolve(name), content);
    }

    /**
     * Starts a process that holds a new network namespace until this JVM exits, and returns its
     * PID.
     */
    private long newNetworkNamespace() throws IOException {
        Process holder =
                new ProcessBuilder("unshare", "--net", "sh", "-c", "echo; exec cat").start();
        processes.add(holder);
        assertEquals('\n', holder.getInputStream().read());
        return holder.pid();
    }

    /** Starts a container, with a volume of the same name mounted at the given path. */
    Container run(String name, String mountPoint, List<String> environment, List<String> command)
            throws IOException {
        List<String> args =
                splitOnWhitespace(
                        "nsenter -n -t "
                                + namespacePids.get(name)
                                + " unshare --mount --uts --pid --kill-child sh -ec");
        args.addAll(
                List.of(
                        START_SCRIPT,
                        "sh",
                        root.toString(),
                        directory + "/hosts",
                        directory + "/" + name,
                        mountPoint,
                        directory + "/secrets",
                        name));
        args.addAll(containerCommand(environment, command));
        Process process = new ProcessBuilder(args).redirectErrorStream(true).start();
        processes.add(process);
        return new Container(process);
    }

    /** Like {@code docker volume rm}. */
    void removeVolume(String name) {
        ReleaseArtifacts.sh(directory, "rm -r \"$1\"", name);
    }

    private List<String> containerCommand(List<String> environment, List<String> command) {
        List<String> args = splitOnWhitespace("chroot --userspec=" + user);
        args.addAll(
                List.of(
                        root.toString(),
                        "/usr/bin/env",
                        "-i",
                        "--chdir=" + ReleaseArtifacts.valueAt(config, "WorkingDir")));
        args.addAll(ReleaseArtifacts.stringsAt(config, "Env"));
        args.addAll(environment);
        args.addAll(command);
        return args;
    }

    static List<String> splitOnWhitespace(String line) {
        return new ArrayList<>(List.of(line.strip().split("\\s+")));
    }

    @Override
    public void close() {
        for (Process process : processes) {
            // Kill the container's PID 1 first, so that its parent can reap it.
            List<ProcessHandle> children = process.children().toList();
            children.forEach(ProcessHandle::destroyForcibly);
            if (children.isEmpty()) process.destroyForcibly();
            try {
                process.waitFor();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }

    /** A container that runs a member. */
    final class Container {
        private final Process process;
        private final StringBuffer log = new StringBuffer();
        private final CompletableFuture<Boolean> ready = new CompletableFuture<>();

        private Container(Process process) {
            this.process = process;
            Thread.ofPlatform().daemon().start(this::readOutput);
        }

        private void readOutput() {
            try {
                process.inputReader()
                        .lines()
                        .forEach(line -> {
                            log.append(line).append('\n');
                            if (line.contains("ready to serve client requests")) {
                                ready.complete(true);
                            }
                        });
            } finally {
                ready.complete(false);
            }
        }

        Container awaitReady() {
            assertTrue(
                    ready.completeOnTimeout(false, TIMEOUT_SECONDS, TimeUnit.SECONDS).join(),
                    log::toString);
            return this;
        }

        /** Like {@code docker exec}: runs a command that must succeed, and returns its output. */
        String exec(String... command) {
            List<String> args =
                    splitOnWhitespace("nsenter --mount --net --pid -t " + initProcess().pid());
            args.addAll(
                    containerCommand(
                            List.of("ETCDCTL_DIAL_TIMEOUT=60s", "ETCDCTL_COMMAND_TIMEOUT=60s"),
                            List.of(command)));
            Exec.Result result = Exec.run(args, Map.of(), "");
            assertEquals(0, result.exitCode(), () -> result + "\n" + log);
            return result.stdout();
        }

        /** Like {@code docker stop}; returns the exit code. */
        int stop() throws InterruptedException {
            initProcess().destroy();
            assertTrue(process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS), log::toString);
            return process.exitValue();
        }

        private ProcessHandle initProcess() {
            return process.children().findFirst().orElseThrow(() -> new AssertionError(log));
        }
    }
}
