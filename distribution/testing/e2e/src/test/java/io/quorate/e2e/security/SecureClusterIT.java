package io.quorate.e2e.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.NamespaceNetwork;
import io.quorate.e2e.framework.Processes;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Runs the README's commands for a cluster on three hosts, each in its own network namespace. */
final class SecureClusterIT {
    private static final Pattern README_COMMAND = Pattern.compile("(?m)^([abc])# (.*)$");
    private static final String APPLICATION_TLS =
            "--cacert billing/ca.pem --cert billing/client.pem --key billing/client.key";

    @RegisterExtension final Members members = Members.perTest();

    private final Map<String, NamespaceNetwork.Host> hosts = new HashMap<>();
    private final Map<String, Process> processes = new HashMap<>();
    private Path directory;
    private NamespaceNetwork network;

    @BeforeEach
    void createHosts() throws IOException {
        directory = members.newDirectory("hosts").toAbsolutePath();
        network = new NamespaceNetwork(members.newDirectory("network"));
        for (int i = 0; i < 3; i++) {
            hosts.put("abc".substring(i, i + 1), network.addHost("10.0.1." + (i + 1)));
        }
    }

    @AfterEach
    void closeNetwork() {
        if (network != null) network.close();
    }

    @Test
    @Tag("ci")
    void readmeCreatesAClusterThatAdmitsOnlyItsOwn() throws IOException {
        List<java.util.regex.MatchResult> commands =
                README_COMMAND
                        .matcher(Files.readString(Path.of("../../../README.md")))
                        .results()
                        .toList();
        assertEquals(5, commands.size());
        init(commands.getFirst().group(2));
        tryOn("b", "openssl rand -hex 32 | etcd join 10.0.1.1")
                .assertFails("does not have this token");
        assertFalse(Files.exists(directory.resolve("b")));
        // Both hosts are added before either starts, so the first has an outdated member list.
        for (var join : commands.subList(1, 3)) {
            configure(join.group(1), join.group(2).replace("10.0.0.", "10.0.1.") + " <token");
        }
        start("b");
        start("c");
        awaitVoters(3);
        for (var command : commands.subList(3, 5)) on(command.group(1), command.group(2));

        on("b", "etcdctl --credentials billing put billing/rate 5");
        tryOn("b", "etcdctl --credentials billing get greeting").assertFails("permission denied");
        assertEquals(
                "5\n",
                on(
                        "c",
                        Binaries.etcdctl37()
                                + " --endpoints $(cat billing/endpoints) "
                                + APPLICATION_TLS
                                + " get billing/rate --print-value-only"));
        on(
                "a",
                "openssl verify -x509_strict -CAfile billing/ca.pem billing/client.pem ?/.etcd/data/fixtures/server.pem");
        assertTrue(
                on(
                                "b",
                                "curl -fsS --noproxy '*' "
                                        + APPLICATION_TLS
                                        + " https://10.0.1.1:2379/metrics")
                        .contains(
                                "quorate_client_certificate_expiration_timestamp_seconds{user=\"billing\"}"));
        for (String stranger :
                List.of(
                        "https://10.0.1.1:2379/version",
                        APPLICATION_TLS + " https://10.0.1.1:2380/quorate/authority",
                        "http://10.0.1.1:2380/quorate/authority")) {
            assertNotEquals(
                    0, tryOn("b", "curl -fksS --noproxy '*' " + stranger).exitCode(), stranger);
        }

        on("c", "etcdctl credentials delete billing");
        tryOn("b", "etcdctl --credentials billing get billing/rate")
                .assertFails("permission denied");
        tryOn("c", "etcdctl credentials create billing --prefix billing/")
                .assertFails("choose another name");
    }

    @Test
    @Tag("nightly")
    void hostsAreReplacedRemovedAndRestored() throws IOException {
        init("etcd init");
        for (String host : List.of("b", "c")) {
            configure(host, "etcd join 10.0.1.1 <token");
            start(host);
        }
        awaitVoters(3);
        on(
                "a",
                "etcdctl credentials create billing --prefix billing/; etcdctl put billing/rate 5; etcd init; cp -r a/.etcd/cluster kept");
        assertTrue(on("b", "etcd join 10.0.1.1 </dev/null").contains("3 members"));

        Processes.kill(processes.get("a"));
        tryOn("c", "etcd leave").assertFails("the member 10.0.1.1 is down");
        on("a", "rm -r a/.etcd/data");
        tryOn("a", "etcd init").assertFails("has no data");
        configure("a", "etcd join 10.0.1.2 <token");
        start("a");
        awaitVoters(3);
        assertTrue(on("c", "etcd leave").contains("two members"));
        awaitVoters(2);

        on("a", "etcdctl snapshot save backup.db");
        processes.values().forEach(Processes::kill);
        on("c", "rm -r c");
        configure(
                "c",
                "etcd init --snapshot backup.db --ca-file kept/ca.pem --ca-key-file kept/ca.key");
        start("c");
        Wait.until(() ->
                tryOn("b", "etcdctl --credentials billing get billing/rate --print-value-only")
                        .stdout()
                        .equals("5\n"));
    }

    @Test
    @Tag("nightly")
    void ownCaIpv6AndOtherPortsWorkWithStrictClientsAndANewToken() throws IOException {
        on(
                "a",
                """
                ip address add fd00::1/64 dev lo
                openssl req -x509 -newkey rsa:2048 -nodes -keyout own.key -out own.pem -subj /CN=own -days 9 -addext keyUsage=keyCertSign
                """);
        init(
                "etcd init --address fd00::1 --client-port 7379 --peer-port 7380 --ca-file own.pem --ca-key-file own.key");
        on(
                "a",
                """
                etcdctl credentials create billing --prefix billing/
                cmp own.pem billing/ca.pem
                openssl rand -hex 32 >a/.etcd/cluster/membership.secret
                python3 -c 'import ssl, socket
                context = ssl.create_default_context(cafile="billing/ca.pem")
                context.verify_flags |= ssl.VERIFY_X509_STRICT
                context.load_cert_chain("billing/client.pem", "billing/client.key")
                context.wrap_socket(socket.create_connection(("fd00::1", 7379)), server_hostname="fd00::1")'
                etcdctl --credentials billing put billing/rate 5
                """);
        String join = "etcd join [fd00::1]:7380 --dir second --token-file ";
        tryOn("a", join + "token").assertFails("does not have this token");
        assertTrue(on("a", join + "a/.etcd/cluster/membership.secret").contains("two members"));
    }

    @Test
    @Tag("ci")
    void memberWithoutAuthenticationWarnsOnlyBeyondLoopback() {
        for (String address : List.of("127.0.0.1", "10.0.1.1")) {
            String url = "http://" + address + ":2379";
            String log =
                    on(
                            "a",
                            """
                            etcd --data-dir open --listen-client-urls %s --advertise-client-urls %1$s 2>open.log &
                            until grep -qs 'ready to serve client requests' open.log; do kill -0 $!; done
                            kill -9 $!; wait; cat open.log; rm open.log
                            """
                                    .formatted(url));
            assertEquals(
                    address.equals("10.0.1.1") ? 1 : 0,
                    log.lines()
                            .filter(line -> line.contains("serving clients without authentication"))
                            .count(),
                    log);
        }
    }

    /** Kills each command as soon as one of its files appears. */
    @ParameterizedTest
    @Tag("nightly")
    @ValueSource(
            strings = {
                ".lock",
                "etcd.conf.new",
                "cluster/ca.key",
                "cluster/ca.pem",
                "admin/client.key",
                "admin/endpoints",
                "data/fixtures",
                "data/member",
                "data/member/identity",
                "etcd.conf"
            })
    void killedCommandsCanBeRepeated(String file) throws IOException {
        String kill =
                " >/dev/null & while kill -0 $! && [ ! -e ~/.etcd/"
                        + file
                        + " ]; do :; done; kill -9 $! || true; wait";
        on("a", "etcd init" + kill);
        init("etcd init");
        on("b", "etcd join 10.0.1.1 --token-file token" + kill);
        configure("b", "etcd join 10.0.1.1 <token");
        start("b");
        awaitVoters(2);
        assertTrue(on("b", "etcdctl auth status").contains("true"));
    }

    private void init(String command) throws IOException {
        configure("a", command);
        on("a", "grep -oE '[0-9a-f]{64}' a.out >token");
        start("a");
        awaitVoters(1);
    }

    private void configure(String host, String command) {
        on(host, command + " >" + host + ".out");
    }

    /** Runs the command that the setup has printed. */
    private void start(String host) throws IOException {
        Path script =
                Files.writeString(
                        directory.resolve(host + ".sh"),
                        prelude(host)
                                + "echo ready; exec "
                                + on(host, "grep 'sh -ac' " + host + ".out").strip()
                                + " >>"
                                + host
                                + ".log 2>&1\n");
        processes.put(host, hosts.get(host).start("sh " + script));
    }

    private void awaitVoters(int count) {
        Wait.until(
                () -> {
                    List<String> lines =
                            tryOn("a", "etcdctl member list").stdout().lines().toList();
                    return lines.size() == count
                            && lines.stream()
                                    .allMatch(line -> line.matches(".*, started, .*, false"));
                },
                () -> on("a", "tail -n 20 *.log"));
    }

    private String on(String host, String commands) {
        return tryOn(host, commands).output();
    }

    private Exec.Result tryOn(String host, String commands) {
        return hosts.get(host).tryRun(prelude(host) + commands);
    }

    /** Hides systemd, so that root installs no service on the machine that runs the test. */
    private String prelude(String host) {
        return """
        [ ! -d /run/systemd/system ] || mount -t tmpfs none /run/systemd
        cd '%s'
        export HOME=$PWD/%s PATH='%s/bin':$PATH JAVA_HOME='%s'
        """
                .formatted(directory, host, Binaries.home(), System.getProperty("java.home"));
    }
}
