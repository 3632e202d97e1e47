package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.checks.Network.Machine;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Members on machines of their own find each other by each way of discovery, at the addresses and
 * ports of etcd's guide to clustering.
 */
@Timeout(400)
final class DiscoveryNetworkTest {
    private static final String SERVICE = "http://10.0.1.2:2379";
    private static final String SERVES = "ready to serve client requests";
    private static final String CURL = "curl -fsS --noproxy '*' ";

    @RegisterExtension final Members members = Members.perTest();

    private final List<Member> infra = new ArrayList<>();
    private final List<Machine> machines = new ArrayList<>();
    private Network network;
    private Machine client;

    @BeforeEach
    void plugIn() throws IOException {
        network = new Network(members.folder("network"));
        client = network.machine("10.0.1.1");
        for (int i = 0; i < 4; i++) {
            String address = "10.0.1.1" + i;
            machines.add(network.machine(address));
            infra.add(
                    members.create("infra" + i, machines.get(i).program(Binaries.ours().toString()))
                            .inCluster()
                            .also("--name", "infra" + i)
                            .also("--initial-advertise-peer-urls", "http://" + address + ":2380")
                            .also("--listen-peer-urls", "http://" + address + ":2380")
                            .also("--listen-client-urls", "http://0.0.0.0:2379")
                            .also("--advertise-client-urls", "http://" + address + ":2379"));
        }
    }

    @AfterEach
    void unplug() {
        if (network != null) network.close();
    }

    /** The first address of each name is that of a machine where nothing listens. */
    @ParameterizedTest
    @ValueSource(strings = {"http", "https"})
    @Tag("SD-05")
    void byAListOfNamesWithSeveralAddresses(String scheme) throws IOException {
        Path hosts = members.folder("names").resolve("hosts");
        Files.writeString(
                hosts,
                """
                10.0.1.13 infra0 infra1 infra2
                10.0.1.10 infra0
                10.0.1.11 infra1
                10.0.1.12 infra2
                127.0.0.1 localhost
                """);
        String names = "-Djdk.net.hosts.file=" + hosts;
        String list =
                "infra0=http://infra0:2380,infra1=http://infra1:2380,infra2=http://infra2:2380";
        for (int i = 0; i < 3; i++) {
            infra.get(i)
                    .also("--initial-advertise-peer-urls", scheme + "://infra" + i + ":2380")
                    .also("--listen-peer-urls", scheme + "://10.0.1.1" + i + ":2380")
                    .also("--peer-auto-tls=" + scheme.equals("https"))
                    .with("ETCD_INITIAL_CLUSTER", list.replace("http", scheme))
                    .with("ETCD_INITIAL_CLUSTER_STATE", "new")
                    .with("QUORATE_JAVA_OPTS", names)
                    .launch();
        }
        threeAreOneCluster();
        // A follower asks a page of the leader for this.
        String lease = client.run(ctl("--endpoints=10.0.1.10:2379 lease grant 600")).split(" ")[1];
        for (int i = 0; i < 3; i++) {
            eventually(
                    i,
                    "lease keep-alive --once " + lease,
                    "lease " + lease + " keepalived with TTL(600)");
        }
        String old = "ETCDCTL_API=2 QUORATE_JAVA_OPTS=" + names + " " + Binaries.ownEtcdctl();
        assertEquals(
                "",
                client.run(
                        old
                                + " --timeout 1m --total-timeout 1m --endpoints http://infra0:2379 ls"));
    }

    @Test
    @Tag("DS-04")
    @Tag("DS-06")
    @Tag("SD-14")
    void byAUrlOfOurRegistry() throws IOException {
        Member service = service(" discovery start");
        String url = client.run(CURL + SERVICE + "/new?size=3");
        infra.forEach(member -> member.with("ETCD_DISCOVERY", url));
        meetWhileItComesAndGoes(service);
    }

    @Test
    @Tag("D3-03")
    void byATokenInARunningCluster() throws IOException {
        Member service = service("");
        client.run(ctl("--endpoints=" + SERVICE + " put /_etcd/registry/t/_config/size 3"));
        for (Member member : infra) {
            member.also("--discovery-token=t", "--discovery-endpoints=" + SERVICE);
        }
        meetWhileItComesAndGoes(service);
    }

    private Member service(String command) throws IOException {
        return members.start(
                "service",
                network.machine("10.0.1.2").program(Binaries.ours() + command),
                "--listen-client-urls=" + SERVICE,
                "--advertise-client-urls=" + SERVICE);
    }

    /** The service is away at first, goes away in the middle, and is gone at the next start. */
    private void meetWhileItComesAndGoes(Member service) {
        Member first = infra.getFirst();
        service.kill();
        first.launch();
        first.awaitLog("retry connecting to discovery service");
        service.start();
        first.awaitLog("waiting for more");

        service.kill();
        service.start();
        infra.get(1).launch();
        infra.get(2).launch();
        threeAreOneCluster();
        aFourthIsRefused("discovery: cluster is full");

        service.kill();
        first.kill();
        first.start();
        hasTheKey(0);
    }

    /** The machines' own resolver is asked, as {@code /etc/resolv.conf} names it. */
    @Test
    @Tag("DN-04")
    @Tag("SD-18")
    @Tag("SD-19")
    void bySrvRecords() throws Exception {
        Process names = network.machine(Network.NAME_SERVER).start(ExampleZone.command());
        machines.get(1).run("ip address add 10.0.1.111/24 dev eth0");
        infra.forEach(member ->
                member.also("--discovery-srv=example.com", "--discovery-setting=dns.patience=5m"));
        infra.subList(0, 3).forEach(Member::launch);
        infra.get(2).awaitLog("lookup infra2.example.com: no such host");
        infra.get(0).awaitLog(SERVES);

        names.outputWriter().append('\n').flush();
        threeAreOneCluster();
        String get = Binaries.ownEtcdctl() + " --discovery-srv example.com get key";
        Cluster.until(
                () -> client.attempt(get).out().equals("key\nvalue\n"),
                () -> ": " + client.attempt(get));
        aFourthIsRefused("cannot find local etcd member");
    }

    private void threeAreOneCluster() {
        infra.subList(0, 3).forEach(member -> member.awaitLog(SERVES));
        eventually(0, "put key value", "OK");
        for (int i = 1; i < 3; i++) hasTheKey(i);
        String list = client.run(CURL + "10.0.1.12:2379/v2/machines");
        assertEquals("http://10.0.1.10:2379, http://10.0.1.11:2379, http://10.0.1.12:2379", list);
    }

    private void aFourthIsRefused(String reason) {
        Member fourth = infra.get(3);
        fourth.launch();
        assertEquals(1, fourth.awaitExit(), fourth::report);
        assertTrue(fourth.log().contains(reason), fourth::report);
    }

    private void hasTheKey(int member) {
        eventually(member, "get key", "key\nvalue");
    }

    /** An election may be under way. */
    private void eventually(int member, String words, String answer) {
        String command = ctl("--endpoints=10.0.1.1" + member + ":2379 " + words);
        Cluster.until(
                () -> client.attempt(command).out().strip().equals(answer),
                () -> ": " + client.attempt(command));
    }

    private static String ctl(String words) {
        return "NO_PROXY='*' "
                + Binaries.etcdctl37()
                + " --dial-timeout=20s --command-timeout=20s "
                + words;
    }
}
