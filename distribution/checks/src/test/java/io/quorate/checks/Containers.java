package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
 * Runs an unpacked image as {@code docker run --read-only} would, with the kernel's namespaces
 * alone: each container has its own mounts, process 1 and address, and the user, variables and
 * working directory that the image names. They share a network that nothing else is in.
 */
final class Containers implements AutoCloseable {
    private static final int SECONDS_MAX = 180;
    private static final String START =
            """
            root=$1 hosts=$2 volume=$3 place=$4; shift 4
            mount --bind -o ro "$root" "$root"
            mount -t proc proc "$root/proc"
            mount --rbind /dev "$root/dev"
            mount --bind -o ro "$hosts" "$root/etc/hosts"
            [ -d "$volume" ] || cp -a "$root$place" "$volume"
            mount --bind "$volume" "$root$place"
            exec "$@"
            """;
    private static final String CONNECT =
            """
            nsenter -t $1 -n ip link add to$3 master net up type veth peer name eth0 netns $2
            nsenter -t $2 -n sh -ec "ip address add 10.0.0.$3/24 dev eth0; ip link set eth0 up; ip link set lo up"
            """;

    private final Path root;
    private final Object config;
    private final Path folder;
    private final Map<String, Long> networks = new HashMap<>();
    private final List<Process> processes = new ArrayList<>();

    /**
     * @param config the part of the image's configuration that is about its process
     * @param names of the containers, which get the addresses 10.0.0.1, 10.0.0.2 and so on
     */
    Containers(Path root, Object config, Path folder, String... names) throws IOException {
        this.root = root;
        this.config = config;
        this.folder = folder;
        long bridge = network();
        Shipped.sh(folder, "nsenter -t $1 -n ip link add net up type bridge", bridge);
        List<String> hosts = new ArrayList<>(List.of("127.0.0.1 localhost"));
        for (String name : names) {
            networks.put(name, network());
            Shipped.sh(folder, CONNECT, bridge, networks.get(name), networks.size());
            hosts.add("10.0.0." + networks.size() + " " + name);
        }
        Files.write(folder.resolve("hosts"), hosts);
    }

    /** A process that holds a new network namespace, and ends with this JVM at the latest. */
    private long network() throws IOException {
        Process holder =
                new ProcessBuilder("unshare", "--net", "sh", "-c", "echo; exec cat").start();
        processes.add(holder);
        assertEquals('\n', holder.getInputStream().read());
        return holder.pid();
    }

    /** Starts a container whose volume, named as it is, lies at a place. */
    Container run(String name, String place, List<String> variables, List<String> command)
            throws IOException {
        List<String> words =
                words(
                        "nsenter -n -t "
                                + networks.get(name)
                                + " unshare --mount --pid --kill-child sh -ec");
        words.addAll(
                List.of(
                        START,
                        "sh",
                        root.toString(),
                        folder + "/hosts",
                        folder + "/" + name,
                        place));
        words.addAll(inside(variables, command));
        Process process = new ProcessBuilder(words).redirectErrorStream(true).start();
        processes.add(process);
        return new Container(process);
    }

    /** As {@code docker volume rm}. */
    void removeVolume(String name) {
        Shipped.sh(folder, "rm -r \"$1\"", name);
    }

    private List<String> inside(List<String> variables, List<String> command) {
        List<String> words = words("chroot --userspec=" + Shipped.at(config, "User"));
        words.addAll(
                List.of(
                        root.toString(),
                        "/usr/bin/env",
                        "-i",
                        "--chdir=" + Shipped.at(config, "WorkingDir")));
        words.addAll(Shipped.texts(config, "Env"));
        words.addAll(variables);
        words.addAll(command);
        return words;
    }

    static List<String> words(String line) {
        return new ArrayList<>(List.of(line.strip().split("\\s+")));
    }

    @Override
    public void close() {
        for (Process process : processes) {
            // Process 1 of a container first, so that its parent is there to collect it.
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

    /** One that runs a member. */
    final class Container {
        private final Process process;
        private final StringBuffer log = new StringBuffer();
        private final CompletableFuture<Boolean> ready = new CompletableFuture<>();

        private Container(Process process) {
            this.process = process;
            Thread.ofPlatform().daemon().start(this::follow);
        }

        private void follow() {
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
                    ready.completeOnTimeout(false, SECONDS_MAX, TimeUnit.SECONDS).join(),
                    log::toString);
            return this;
        }

        /** What {@code docker exec} prints, which must succeed. */
        String exec(String... command) {
            List<String> words = words("nsenter --mount --net --pid -t " + first().pid());
            words.addAll(
                    inside(
                            List.of("ETCDCTL_DIAL_TIMEOUT=60s", "ETCDCTL_COMMAND_TIMEOUT=60s"),
                            List.of(command)));
            Exec.Outcome outcome = Exec.run(words, Map.of(), "");
            assertEquals(0, outcome.exit(), () -> outcome + "\n" + log);
            return outcome.out();
        }

        /** The exit code after {@code docker stop}. */
        int stop() throws InterruptedException {
            first().destroy();
            assertTrue(process.waitFor(SECONDS_MAX, TimeUnit.SECONDS), log::toString);
            return process.exitValue();
        }

        private ProcessHandle first() {
            return process.children().findFirst().orElseThrow(() -> new AssertionError(log));
        }
    }
}
