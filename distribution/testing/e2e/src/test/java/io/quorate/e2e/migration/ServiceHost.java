package io.quorate.e2e.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Certificates;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
final class ServiceHost {
    private static final Path PAGES = Path.of("../../../docs/operations");
    private static final Pattern SHELL_BLOCK = Pattern.compile("(?ms)^ *```sh\\n(.*?)^ *```$");
    private static final Pattern SYSTEMCTL = Pattern.compile("(?m)^ *systemctl (\\w+) etcd$");
    private static final Pattern HOST_PATH =
            Pattern.compile("(?<=^|[\\s=>])(?=/(usr/local|etc|var|opt)/)");

    private final Path root;
    private final Member member;
    private final Map<String, String> environment;
    private boolean killOnNextStop;

    /**
     * Installs etcd, with mutual TLS for clients and peers, and does not start it.
     *
     * @param certificates has issued {@code member} and {@code root}
     */
    ServiceHost(Members members, String name, Path etcd, Certificates certificates) {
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
                Binaries.etcdctl37(),
                Binaries.etcdutl37());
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
                Map.of(
                        "PATH", root.resolve("usr/local/bin") + ":" + System.getenv("PATH"),
                        "JAVA_HOME", System.getProperty("java.home"),
                        "QUORATE_JAVA_OPTS", "-XX:TieredStopAtLevel=1",
                        "ETCDCTL_ENDPOINTS", member.endpoint(),
                        "ETCDCTL_CACERT", certificates.ca(),
                        "ETCDCTL_CERT", certificates.certificate("root"),
                        "ETCDCTL_KEY", certificates.key("root"),
                        "ETCDCTL_DIAL_TIMEOUT", "60s",
                        "ETCDCTL_COMMAND_TIMEOUT", "60s");
    }

    Member member() {
        return member;
    }

    /** Makes {@code systemctl} stop the service once with SIGKILL. */
    void killOnNextStop() {
        killOnNextStop = true;
    }

    /** Runs the shell blocks between a heading of a how-to page and the next heading. */
    void follow(String page, String heading) throws IOException {
        String[] parts = Files.readString(PAGES.resolve(page)).split("(?m)^#+ " + heading + "$");
        assertEquals(2, parts.length, () -> page + " has no section " + heading);
        List<String> blocks =
                SHELL_BLOCK
                        .matcher(parts[1].split("(?m)^#+ ")[0])
                        .results()
                        .map(block -> block.group(1))
                        .toList();
        assertFalse(blocks.isEmpty(), () -> heading + " has no commands");
        blocks.forEach(this::run);
    }

    /** Runs a script, and asserts that each of its commands succeeds. */
    void run(String script) {
        Matcher systemctl = SYSTEMCTL.matcher(script);
        int position = 0;
        for (; systemctl.find(); position = systemctl.end()) {
            runInShell(script.substring(position, systemctl.start()));
            String action = systemctl.group(1);
            assertTrue(action.matches("start|stop|restart"), action);
            if (!action.equals("start")) stop();
            if (!action.equals("stop")) member.start();
        }
        runInShell(script.substring(position));
    }

    /** Waits until a gauge of the member has a value. */
    void awaitMetric(String name, int value) {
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

    private void runInShell(String script) {
        if (script.isBlank()) return;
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
    }
}
