package io.quorate.e2e.helm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.NamespaceNetwork.Host;
import io.quorate.e2e.framework.Processes;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs the only container of a pod as PID 1 of its own PID, mount and UTS namespaces, with the
 * pod's host name, user, command, environment and mounts.
 *
 * <p>The root file system has the host's {@code /usr} and JDK in place of an image. The memory
 * limit appears in the cgroup files. It is not enforced, but {@link #stop} compares it with the
 * peak RSS. There is no seccomp profile.
 */
final class Container {
    private static final String JAVA_HOME = System.getProperty("java.home");
    private static final Pattern VARIABLE = Pattern.compile("\\$\\((\\w+)\\)");
    private static final int LOG_TAIL_CHARS = 4000;

    /** The arguments are followed by SOURCE TARGET MODE for each mount, "--", and the command. */
    private static final String START_SCRIPT =
            """
            root=$1 mode=$2 host=$3 program=$4 memory=$5; shift 5
            bind() {
              mkdir -p "$root$2"
              mount --bind -o "$3" "$1" "$root$2"
            }
            echo "$host" >/proc/sys/kernel/hostname
            mount -t tmpfs -o mode=755 root "$root"
            # Debian's JDK has its configuration in /etc.
            for path in /usr /bin /lib /lib64 /etc/java* "$JAVA_HOME"; do
              [ ! -d "$path" ] || bind "$path" "$path" ro
            done
            cd "$root"
            mkdir -p dev etc proc sys/fs/cgroup/memory
            mount --rbind /dev dev
            mount -t proc proc proc
            echo "$memory" >sys/fs/cgroup/memory.max
            echo "$memory" >sys/fs/cgroup/memory/memory.limit_in_bytes
            echo 'hosts: files' >etc/nsswitch.conf
            touch etc/hosts
            mount --bind -o ro /etc/hosts etc/hosts
            bind "${program%/*}/.." /opt/image ro
            mount -t tmpfs -o mode=755 commands usr/local/bin
            ln -s "/opt/image/${program#"${program%/*/*}"/}" usr/local/bin/etcd
            while [ "$1" != -- ]; do bind "$1" "$2" "$3"; shift 3; done
            shift
            mount -o "remount,bind,$mode" "$root"
            PATH=$PATH:/usr/sbin exec setpriv --no-new-privs "$@"
            """;

    private final Json pod;
    private final Json spec;
    private final Path directory;
    private final Host host;
    private final Volumes volumes;
    private final Process process;

    /** Starts the container. */
    Container(Json pod, Path directory, Host host, Volumes volumes, Map<String, Path> images)
            throws IOException {
        assertEquals(1, pod.list("spec.containers").size());
        assertFalse(pod.has("spec.initContainers"));
        this.pod = pod;
        this.spec = pod.list("spec.containers").getFirst();
        this.directory = directory;
        this.host = host;
        this.volumes = volumes;
        assertTrue(images.containsKey(spec.text("image")), "no image " + spec.text("image"));
        Path root = Files.createDirectory(directory.resolve("root"));
        List<String> command =
                new ArrayList<>(
                        List.of("unshare --mount --uts --pid --kill-child sh -ec".split(" ")));
        command.addAll(List.of(START_SCRIPT, "sh", root.toString()));
        command.add(spec.is("securityContext.readOnlyRootFilesystem") ? "ro" : "rw");
        command.add(pod.text("spec.hostname"));
        command.add(images.get(spec.text("image")).toRealPath().toString());
        command.add(Long.toString(memoryLimit()));
        command.addAll(mounts());
        command.addAll(List.of("--", "chroot"));
        Json security = pod.at("spec.securityContext");
        command.add("--userspec=" + security.text("runAsUser") + ":" + security.text("runAsGroup"));
        command.addAll(List.of("--groups=" + security.text("fsGroup"), root.toString()));
        command.addAll(program());
        var builder = new ProcessBuilder(host.commandLine(command));
        builder.environment().put("JAVA_HOME", JAVA_HOME);
        process =
                builder.redirectErrorStream(true)
                        .redirectOutput(directory.resolve("log").toFile())
                        .start();
    }

    Json spec() {
        return spec;
    }

    private long memoryLimit() {
        return Long.parseLong(spec.text("resources.limits.memory").replace("Mi", "")) << 20;
    }

    private List<String> mounts() throws IOException {
        Map<String, Path> sources = new HashMap<>();
        for (Json volume : pod.list("spec.volumes")) {
            sources.put(volume.text("name"), volumes.setUp(pod, volume, directory));
        }
        List<String> arguments = new ArrayList<>();
        for (Json mount : spec.list("volumeMounts")) {
            arguments.add(
                    sources.get(mount.text("name")).resolve(mount.text("subPath")).toString());
            arguments.add(mount.text("mountPath"));
            arguments.add(mount.is("readOnly") ? "ro" : "rw");
        }
        return arguments;
    }

    /** Returns a command that runs the container's with only the container's environment. */
    private List<String> program() {
        Map<String, String> environment = new LinkedHashMap<>();
        environment.put("PATH", "/usr/local/bin:/usr/bin");
        environment.put("JAVA_HOME", JAVA_HOME);
        for (Json variable : spec.list("env")) {
            String field = variable.text("valueFrom.fieldRef.fieldPath");
            environment.put(
                    variable.text("name"),
                    field.isEmpty() ? variable.text("value") : pod.text(field));
        }
        List<String> command = new ArrayList<>(List.of("/usr/bin/env", "-i"));
        environment.forEach((name, value) -> command.add(name + "=" + value));
        Stream.concat(spec.texts("command").stream(), spec.texts("args").stream())
                .map(VARIABLE::matcher)
                .map(references ->
                        references.replaceAll(
                                name -> Matcher.quoteReplacement(environment.get(name.group(1)))))
                .forEach(command::add);
        return command;
    }

    void refreshVolumes() {
        pod.list("spec.volumes").forEach(volume -> volumes.refresh(volume, directory));
    }

    boolean isRunning() {
        return process.isAlive();
    }

    /**
     * Sends SIGTERM, and asserts that the container has kept its memory limit and exits in time.
     */
    void stop(Duration gracePeriod) {
        try {
            ProcessHandle init = process.children().findFirst().orElseThrow();
            String status = Files.readString(Path.of("/proc/" + init.pid() + "/status"));
            long peak = Long.parseLong(status.replaceFirst("(?s).*VmHWM:\\s*(\\d+).*", "$1")) << 10;
            assertTrue(peak <= memoryLimit(), pod.name() + " has used " + peak + " bytes");
            init.destroy();
            assertTrue(process.waitFor(gracePeriod), pod.name() + " has outlived its grace period");
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
        host.close();
    }

    void kill() {
        Processes.kill(process);
    }

    String logTail() {
        try {
            String log = Files.readString(directory.resolve("log"), StandardCharsets.ISO_8859_1);
            return log.substring(Math.max(0, log.length() - LOG_TAIL_CHARS));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
