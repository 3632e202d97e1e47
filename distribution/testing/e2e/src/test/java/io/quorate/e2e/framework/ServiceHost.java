package io.quorate.e2e.framework;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.testing.Certificates;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A machine as the how-to pages assume it: etcd is installed in {@code /usr/local/bin}, runs as a
 * systemd service with {@code /etc/etcd/etcd.conf} and {@code /var/lib/etcd}, and Quorate is
 * unpacked in {@code /opt/quorate}. The paths are mapped into a test directory, and {@code
 * systemctl} controls a {@link Member}. Not thread-safe.
 */
public final class ServiceHost {
    private static final Pattern SYSTEMCTL =
            Pattern.compile("(?m)^ *systemctl (\\w+)( --no-block)? etcd$");
    private static final Pattern HOST_PATH =
            Pattern.compile("(?<=^|[\\s=>]|file://)(?=/(usr/local|etc|var|opt|mnt)/)");

    private final Path root;
    private final Member member;
    private final Map<String, String> environment;
    private boolean killOnNextStop;

    /**
     * Installs a server, with mutual TLS for clients and peers, and does not start it.
     *
     * @param etcd etcd, or {@link Binaries#quorate()}, which comes with Quorate's tools
     * @param certificates has issued {@code member} and {@code root}
     */
    public ServiceHost(Members members, String name, Path etcd, Certificates certificates) {
        boolean quorate = etcd.equals(Binaries.quorate());
        root = members.newDirectory(name);
        ReleaseArtifacts.sh(
                root,
                """
                mkdir -p usr/local/bin etc/etcd var/lib opt data
                chmod 700 data
                ln -s "$PWD/data" var/lib/etcd
                ln -s "$1" opt/quorate
                ln -s "$2" "$3" "$4" usr/local/bin/
                touch etc/etcd/etcd.conf
                printf '%s\\n' '#!/bin/sh' 'set -a' '. etc/etcd/etcd.conf' \\
                    'exec usr/local/bin/etcd "$@"' >service
                chmod +x service
                """,
                Binaries.home().toAbsolutePath(),
                etcd,
                quorate ? Binaries.quorateEtcdctl() : Binaries.etcdctl37(),
                quorate ? Binaries.quorateEtcdutl() : Binaries.etcdutl37());
        member = members.createIn(root, name, root.resolve("service"), "--name=" + name);
        member.asClusterMember().withTls();
        for (String prefix : List.of("--", "--peer-")) {
            member.addFlags(
                    prefix + "cert-file=" + certificates.certificate("member"),
                    prefix + "key-file=" + certificates.key("member"),
                    prefix + "trusted-ca-file=" + certificates.ca(),
                    prefix + "client-cert-auth");
        }
        environment =
                new HashMap<>(
                        Map.of(
                                "PATH", root.resolve("usr/local/bin") + ":" + System.getenv("PATH"),
                                "JAVA_HOME", System.getProperty("java.home"),
                                "ETCDCTL_ENDPOINTS", member.endpoint(),
                                "ETCDCTL_CACERT", certificates.ca(),
                                "ETCDCTL_CERT", certificates.certificate("root"),
                                "ETCDCTL_KEY", certificates.key("root"),
                                "ETCDCTL_DIAL_TIMEOUT", "60s",
                                "ETCDCTL_COMMAND_TIMEOUT", "60s"));
    }

    public Member member() {
        return member;
    }

    /** Returns the file that stands for an absolute path of the machine. */
    public Path file(String path) {
        return root.resolve(path.substring(1));
    }

    /** Sets an environment variable for subsequent scripts, but not for the service. */
    public ServiceHost withEnv(String variable, String value) {
        environment.put(variable, value);
        return this;
    }

    /** Makes {@code systemctl} stop the service once with SIGKILL. */
    public void killOnNextStop() {
        killOnNextStop = true;
    }

    /** Runs the shell blocks of a section of a {@link Runbook}, and returns their output. */
    public String follow(String page, String heading) {
        return run(String.join("", new Runbook(page).blocks(heading)));
    }

    /**
     * Runs a script, asserts that each of its commands succeeds, and returns their standard output.
     * Shell variables do not outlive a {@code systemctl} command.
     */
    public String run(String script) {
        StringBuilder output = new StringBuilder();
        Matcher systemctl = SYSTEMCTL.matcher(script);
        int position = 0;
        for (; systemctl.find(); position = systemctl.end()) {
            output.append(runInShell(script.substring(position, systemctl.start())));
            String action = systemctl.group(1);
            assertTrue(action.matches("start|stop|restart"), action);
            if (!action.equals("start") && member.isAlive()) stop();
            if (action.equals("stop")) continue;
            if (systemctl.group(2) == null) member.start();
            else member.launch();
        }
        return output.append(runInShell(script.substring(position))).toString();
    }

    /** Waits until a gauge of the member has a value. */
    public void awaitMetric(String name, int value) {
        run(
                """
                until curl -s --cacert "$ETCDCTL_CACERT" --cert "$ETCDCTL_CERT" \\
                  --key "$ETCDCTL_KEY" "$ETCDCTL_ENDPOINTS/metrics" | grep -q '^%s %d'
                do sleep 0.1; done
                """
                        .formatted(name, value));
    }

    private void stop() {
        if (killOnNextStop) member.kill();
        else member.stop();
        killOnNextStop = false;
    }

    private String runInShell(String script) {
        if (script.isBlank()) return "";
        // The service runs as the same user as the test.
        String mapped =
                HOST_PATH
                        .matcher(script.replace("sudo -u etcd ", ""))
                        .replaceAll(Matcher.quoteReplacement(root.toString()));
        Exec.Result result =
                Exec.run(
                        List.of("sh", "-ec", "cd \"$0\"\n" + mapped, root.toString()),
                        environment,
                        "");
        assertEquals(0, result.exitCode(), () -> member.name() + ": " + script + result);
        return result.stdout();
    }
}
