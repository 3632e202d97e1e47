package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

/**
 * Runs the {@link EchoClients} through each event that changes what clients see. After a restore or
 * a forced start, each must notice that it has to read again. After any other event, its watch must
 * continue.
 */
final class ClientEventsIT {
    @RegisterExtension final Members members = Members.perTest();

    private Cluster cluster;
    private List<Member> running;
    private int writes;

    /** The number of times that each client must have read the key. */
    private int reads = 1;

    @Test
    @Tag("ci")
    void clientsFollowAChangeOfPermissionsAndARestore() throws IOException {
        try (var _ = start(Binaries.quorate(), "jwt", "a")) {
            changePermissions();
            restore(saveSnapshot());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "jwt"})
    @Tag("nightly")
    void clientsFollowEveryEvent(String tokenType) throws IOException {
        try (var _ = start(Binaries.previousRelease(), tokenType, "a", "b", "c")) {
            restartEach(Binaries.quorate());
            changePermissions();
            Path snapshot = saveSnapshot();
            restore(snapshot);
            restore(snapshot, "--bump-revision=1000000000", "--mark-compacted");
            restartEach(Binaries.previousRelease());
            restartEach(Binaries.quorate());
            forceLaggingMember();
        }
    }

    private EchoClients start(Path server, String tokenType, String... names) throws IOException {
        Path key = Files.writeString(members.newDirectory("jwt").resolve("key"), "k".repeat(32));
        String token = tokenType.equals("jwt") ? "jwt,sign-method=HS256,priv-key=" + key : "simple";
        cluster = new Cluster(members, server);
        for (String name : names) {
            cluster.withMember(name, "--auth-token=" + token, "--bcrypt-cost=4");
        }
        cluster.start();
        running = List.of(names).stream().map(cluster::member).toList();
        for (String command :
                List.of(
                        "user add root:secret",
                        "user add app:secret",
                        "role add app",
                        "role grant-permission app readwrite app/ --prefix",
                        "role grant-permission app read other/ --prefix",
                        "user grant-role app app",
                        "auth enable")) {
            cluster.etcdctl(command.split(" ")).output();
        }
        write();
        var clients = new EchoClients(running.stream().map(Member::endpoint).toList());
        try {
            awaitEchoes();
            writeAndAwaitEchoes();
            return clients;
        } catch (RuntimeException | Error e) {
            clients.close();
            throw e;
        }
    }

    /** Takes the permission for the clients' other watch away, and outdates their tokens. */
    private void changePermissions() {
        etcdctl("role revoke-permission app other/ --prefix");
        for (int i = 0; i < 5; i++) etcdctl("role add unused" + i);
        writeAndAwaitEchoes();
    }

    private void restartEach(Path server) {
        for (Member member : running) {
            member.stop();
            member.withExecutable(server).start();
            writeAndAwaitEchoes();
        }
    }

    private Path saveSnapshot() {
        Path file = members.newDirectory("snapshot").resolve("saved.db");
        cluster.etcdctlAt(running.getFirst(), "--user=root:secret", "snapshot", "save", "" + file)
                .output();
        return file;
    }

    private void restore(Path snapshot, String... flags) {
        loseSomeWrites();
        String initialCluster =
                running.stream()
                        .map(member -> member.name() + "=" + member.peerUrl())
                        .collect(Collectors.joining(","));
        String token = logIn();
        running.forEach(Member::kill);
        for (Member member : running) {
            Members.deleteRecursively(member.dataDir());
            List<Object> command = new ArrayList<>(List.of(Binaries.quorateEtcdutl(), "snapshot"));
            command.addAll(List.of("restore", snapshot, "--data-dir", member.dataDir()));
            command.addAll(List.of("--name", member.name(), "--initial-cluster", initialCluster));
            command.addAll(List.of("--initial-advertise-peer-urls", member.peerUrl()));
            command.addAll(List.of(flags));
            Exec.run(
                            command.stream().map(Object::toString).toList(),
                            Map.of("JAVA_HOME", System.getProperty("java.home")),
                            "")
                    .output();
        }
        Member.startAll(running);
        assertClientsNoticeTheLoss(token);
    }

    private void forceLaggingMember() {
        Member survivor = running.getFirst();
        survivor.stop();
        running = running.subList(1, running.size());
        loseSomeWrites();
        String token = logIn();
        running.forEach(Member::kill);
        running = List.of(survivor);
        survivor.addFlags("--force-new-cluster").start();
        assertClientsNoticeTheLoss(token);
    }

    /** Moves the clients further past the old state than the next writes will move the store. */
    private void loseSomeWrites() {
        for (int i = 0; i < 10; i++) write();
        awaitEchoes();
    }

    private void assertClientsNoticeTheLoss(String oldToken) {
        String response = post("kv/range", oldToken, "{\"key\":\"AA==\"}");
        assertTrue(response.contains("invalid auth token"), response);
        reads++;
        // Several, because a client that rounds revisions is right for some of them.
        for (int i = 0; i < 3; i++) writeAndAwaitEchoes();
    }

    private void writeAndAwaitEchoes() {
        write();
        awaitEchoes();
    }

    private void write() {
        writes++;
        Wait.until(
                () -> tryEtcdctl("put app/source " + writes).exitCode() == 0, cluster::diagnostics);
        Wait.until(() -> v2("set", "/source", "" + writes).exitCode() == 0, cluster::diagnostics);
    }

    private void awaitEchoes() {
        var echoes = new AtomicReference<Map<String, String>>(Map.of());
        Wait.until(
                () ->
                        echoes.updateAndGet(_ -> readEchoes()).size() > EchoClients.V3_NAMES.size()
                                && echoes.get().values().stream()
                                        .allMatch(echo -> echo.startsWith(writes + " ")),
                () -> "write %d: %s%n%s".formatted(writes, echoes, cluster.diagnostics()));
        echoes.get().forEach((name, echo) -> assertEquals(writes + " " + reads, echo, name));
    }

    private Map<String, String> readEchoes() {
        Map<String, String> echoes = new TreeMap<>();
        List<String> lines = tryEtcdctl("get app/echo/ --prefix").stdout().lines().toList();
        for (int i = 0; i < lines.size(); i += 2) echoes.put(lines.get(i), lines.get(i + 1));
        echoes.put("v2", v2("get", "--quorum", "/echo").stdout().strip());
        return echoes;
    }

    private String logIn() {
        return post("auth/authenticate", "", "{\"name\":\"root\",\"password\":\"secret\"}")
                .replaceFirst("(?s).*\"token\":\"([^\"]+)\".*", "$1");
    }

    private String post(String path, String token, String body) {
        String url = running.getFirst().endpoint() + "/v3/" + path;
        return Exec.run("curl", "-sS", url, "-H", "Authorization:" + token, "-d", body).output();
    }

    private void etcdctl(String command) {
        tryEtcdctl(command).output();
    }

    private Exec.Result tryEtcdctl(String command) {
        return cluster.etcdctl(("--user=root:secret " + command).split(" "));
    }

    private Exec.Result v2(String... arguments) {
        List<String> command = new ArrayList<>(List.of(Binaries.etcdctl34().toString()));
        command.addAll(List.of("--endpoints", "http://" + running.getFirst().endpoint()));
        command.addAll(List.of("--no-sync", "-u", "root:secret"));
        command.addAll(List.of(arguments));
        return Exec.run(command, Map.of("ETCDCTL_API", "2"), "");
    }
}
