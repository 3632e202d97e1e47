package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.RawHttpConnection;
import io.quorate.e2e.v2.V2Request;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Tests what a member reads and loads at start-up. */
@Tag("ci")
final class StartupIT {
    private static final ByteString KEY = ByteString.copyFromUtf8("key");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("PK-20")
    void startupLogHasTheMessagesOfEtcd() {
        for (Path server : List.of(Binaries.etcd37(), Binaries.quorate())) {
            Member member = members.start("member", server);
            for (String message :
                    List.of(
                            "Running: ",
                            "configuring peer listeners",
                            "configuring client listeners",
                            "starting an etcd server",
                            "starting local member",
                            "published local member to cluster through raft",
                            "serving client traffic insecurely; this is strongly discouraged!")) {
                member.awaitLog("\"msg\":\"" + message + "\"");
            }
        }
    }

    /** After the first start, the membership comes from the data directory. */
    @Test
    @Tag("CS-03")
    @Tag("SD-08")
    void initialClusterFlagsAreIgnoredOnRestart() throws Exception {
        Path directory = members.newDirectory("again");
        Member first = members.createIn(directory, "first", Binaries.quorate());
        first.start();
        RangeResponse before;
        try (EtcdClient client = new EtcdClient(first)) {
            client.kv.put(PutRequest.newBuilder().setKey(KEY).setValue(KEY).build()).get();
            before = client.kv.range(RangeRequest.newBuilder().setKey(KEY).build()).get();
        }
        first.stop();
        Member second =
                members.createIn(
                        directory,
                        "second",
                        Binaries.quorate(),
                        // A list of several is refused for such data; see SeparateClusterIT.
                        "--initial-cluster=other=http://127.0.0.1:1",
                        "--initial-cluster-state=existing",
                        "--initial-cluster-token=another");
        second.start();
        try (EtcdClient client = new EtcdClient(second)) {
            RangeResponse after =
                    client.kv.range(RangeRequest.newBuilder().setKey(KEY).build()).get();
            assertEquals(before.getKvsList(), after.getKvsList());
            assertEquals(before.getHeader().getClusterId(), after.getHeader().getClusterId());
            assertEquals(before.getHeader().getMemberId(), after.getHeader().getMemberId());
        }
    }

    /** systemd starts dependent units on the notification, so the cluster must be serving. */
    @Test
    @Tag("PK-11")
    @Tag("SD-65")
    void systemdIsNotifiedOnlyAfterJoiningTheCluster() throws Exception {
        Path socket = members.newDirectory("systemd").resolve("notify");
        // Java has no Unix datagram sockets.
        String script =
                """
                import socket, sys
                s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
                s.bind(sys.argv[1])
                print("bound", flush=True)
                print(s.recv(100).decode(), flush=True)
                """;
        Process receiver = new ProcessBuilder("python3", "-c", script, socket.toString()).start();
        try (BufferedReader notifications = receiver.inputReader()) {
            assertEquals("bound", notifications.readLine());
            Cluster cluster =
                    new Cluster(members, Binaries.quorate())
                            .withMember("a")
                            .withMember("b")
                            .configureInitialCluster();
            Member first = cluster.member("a").withEnv("NOTIFY_SOCKET", socket.toString());
            first.launch();
            first.awaitLog("became pre-candidate");
            assertFalse(notifications.ready(), first::diagnostics);

            cluster.member("b").addFlags("--initial-cluster-state=existing").launch();
            assertEquals("READY=1", notifications.readLine());
            assertEquals(0, cluster.etcdctlAt(first, "put", "key", "value").exitCode());
        } finally {
            receiver.destroyForcibly();
        }
    }

    /** A member that receives no v2 requests must not pay the cost of loading Jersey. */
    @Test
    void jerseyIsLoadedLazilyOnFirstV2Request() throws Exception {
        Path classLoadLog = members.newDirectory("classes").resolve("loaded");
        Member member =
                members.create("idle", Binaries.quorate())
                        .withEnv("QUORATE_JAVA_OPTS", "-Xlog:class+load:file=" + classLoadLog);
        member.start();
        try (EtcdClient client = new EtcdClient(member)) {
            client.kv.put(PutRequest.newBuilder().setKey(KEY).setValue(KEY).build()).get();
        }
        assertEquals(List.of(), loadedJerseyClasses(classLoadLog));
        try (RawHttpConnection connection = new RawHttpConnection(member.clientPort())) {
            assertEquals(200, V2Request.get("/", "").exchange(connection).status());
        }
        assertNotEquals(List.of(), loadedJerseyClasses(classLoadLog));
    }

    /** A class that the training run misses makes every command open and search the JARs. */
    @Test
    void etcdctlLoadsItsClassesFromTheAotCache() throws Exception {
        String etcdctl = Binaries.home().resolve("bin/etcdctl").toString();
        Exec.Result recording = Exec.run(List.of(etcdctl), Map.of("QUORATE_AOT", "record"), "");
        assertEquals(0, recording.exitCode(), recording::stderr);
        Member member = members.start("member", Binaries.quorate());
        Exec.Result put =
                Exec.run(
                        List.of(
                                etcdctl,
                                "--endpoints=127.0.0.1:" + member.clientPort(),
                                "put",
                                "key",
                                "value"),
                        Map.of("QUORATE_JAVA_OPTS", "-Xlog:class+load"),
                        "");
        assertEquals(0, put.exitCode(), put::stderr);
        assertTrue(put.stdout().contains("io.quorate.etcdctl.Main source: shared objects file"));
        assertEquals(
                List.of(),
                put.stdout()
                        .lines()
                        .filter(line -> line.matches(".* io\\.quorate\\.(cli|etcdctl)\\..*\\.jar"))
                        .toList());
    }

    private static List<String> loadedJerseyClasses(Path classLoadLog) throws IOException {
        try (Stream<String> lines = Files.lines(classLoadLog)) {
            return lines.filter(line -> line.matches(".* (org\\.glassfish|jakarta)\\..*")).toList();
        }
    }
}
