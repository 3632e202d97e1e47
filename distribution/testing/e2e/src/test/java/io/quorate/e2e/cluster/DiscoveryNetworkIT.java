package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.NamespaceNetwork;
import io.quorate.e2e.framework.NamespaceNetwork.Host;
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
import java.util.ArrayList;
import java.util.List;

/**
 * Tests each discovery method with members in separate network namespaces, using the addresses and
 * ports of etcd's clustering guide.
 */
@Tag("nightly")
final class DiscoveryNetworkIT {
    private static final String SERVICE_URL = "http://10.0.1.2:2379";
    private static final String READY_MESSAGE = "ready to serve client requests";
    private static final String CURL = "curl -fsS --noproxy '*' ";

    @RegisterExtension final Members members = Members.perTest();

    private final List<Member> infraMembers = new ArrayList<>();
    private final List<Host> hosts = new ArrayList<>();
    private NamespaceNetwork network;
    private Host clientHost;

    @BeforeEach
    void createNetwork() throws IOException {
        network = new NamespaceNetwork(members.newDirectory("network"));
        clientHost = network.addHost("10.0.1.1");
        for (int i = 0; i < 4; i++) {
            String address = "10.0.1.1" + i;
            hosts.add(network.addHost(address));
            infraMembers.add(
                    members.create(
                                    "infra" + i,
                                    hosts.get(i).wrapperScript(Binaries.quorate().toString()))
                            .asClusterMember()
                            .addFlags("--name", "infra" + i)
                            .addFlags(
                                    "--initial-advertise-peer-urls", "http://" + address + ":2380")
                            .addFlags("--listen-peer-urls", "http://" + address + ":2380")
                            .addFlags("--listen-client-urls", "http://0.0.0.0:2379")
                            .addFlags("--advertise-client-urls", "http://" + address + ":2379"));
        }
    }

    @AfterEach
    void closeNetwork() {
        if (network != null) network.close();
    }

    /** The first address of each name belongs to a host where nothing listens. */
    @ParameterizedTest
    @ValueSource(strings = {"http", "https"})
    @Tag("SD-05")
    @Tag("SD-21")
    void staticBootstrapWithMultiAddressHostNames(String scheme) throws IOException {
        Path hostsFile = members.newDirectory("names").resolve("hosts");
        Files.writeString(
                hostsFile,
                """
                10.0.1.13 infra0 infra1 infra2
                10.0.1.10 infra0
                10.0.1.11 infra1
                10.0.1.12 infra2
                127.0.0.1 localhost
                """);
        String hostsOption = "-Djdk.net.hosts.file=" + hostsFile;
        String initialCluster =
                "infra0=http://infra0:2380,infra1=http://infra1:2380,infra2=http://infra2:2380";
        for (int i = 0; i < 3; i++) {
            infraMembers
                    .get(i)
                    .addFlags("--initial-advertise-peer-urls", scheme + "://infra" + i + ":2380")
                    .addFlags("--listen-peer-urls", scheme + "://10.0.1.1" + i + ":2380")
                    .addFlags("--peer-auto-tls=" + scheme.equals("https"))
                    .withEnv("ETCD_INITIAL_CLUSTER", initialCluster.replace("http", scheme))
                    .withEnv("ETCD_INITIAL_CLUSTER_STATE", "new")
                    .withEnv("QUORATE_JAVA_OPTS", hostsOption)
                    .launch();
        }
        assertThreeMembersFormCluster();
        // A follower forwards the renewal to the leader over HTTP.
        String lease =
                clientHost.run(etcdctlCommand("--endpoints=10.0.1.10:2379 lease grant 600"))
                        .split(" ")[1];
        for (int i = 0; i < 3; i++) {
            awaitEtcdctlOutput(
                    i,
                    "lease keep-alive --once " + lease,
                    "lease " + lease + " keepalived with TTL(600)");
        }
        String v2Etcdctl =
                "ETCDCTL_API=2 QUORATE_JAVA_OPTS=" + hostsOption + " " + Binaries.quorateEtcdctl();
        assertEquals(
                "",
                clientHost.run(
                        v2Etcdctl
                                + " --timeout 1m --total-timeout 1m --endpoints http://infra0:2379"
                                + " ls"));
    }

    @Test
    @Tag("DS-04")
    @Tag("DS-06")
    @Tag("SD-14")
    void v2DiscoveryWithBuiltInRegistry() throws IOException {
        Member service = startDiscoveryService(" discovery start");
        String url = clientHost.run(CURL + SERVICE_URL + "/new?size=3");
        infraMembers.forEach(member -> member.withEnv("ETCD_DISCOVERY", url));
        bootstrapDespiteServiceOutages(service);
    }

    @Test
    @Tag("D3-03")
    void v3DiscoveryWithExistingCluster() throws IOException {
        Member service = startDiscoveryService("");
        clientHost.run(
                etcdctlCommand(
                        "--endpoints=" + SERVICE_URL + " put /_etcd/registry/t/_config/size 3"));
        for (Member member : infraMembers) {
            member.addFlags("--discovery-token=t", "--discovery-endpoints=" + SERVICE_URL);
        }
        bootstrapDespiteServiceOutages(service);
    }

    private Member startDiscoveryService(String subcommand) throws IOException {
        return members.start(
                "service",
                network.addHost("10.0.1.2").wrapperScript(Binaries.quorate() + subcommand),
                "--listen-client-urls=" + SERVICE_URL,
                "--advertise-client-urls=" + SERVICE_URL);
    }

    /**
     * The discovery service is down at first, restarts during discovery, and is gone when a member
     * restarts.
     */
    private void bootstrapDespiteServiceOutages(Member service) {
        Member first = infraMembers.getFirst();
        service.kill();
        first.launch();
        first.awaitLog("retry connecting to discovery service");
        service.start();
        first.awaitLog("waiting for more");

        service.kill();
        service.start();
        infraMembers.get(1).launch();
        infraMembers.get(2).launch();
        assertThreeMembersFormCluster();
        assertFourthMemberIsRejected("discovery: cluster is full");

        service.kill();
        first.kill();
        first.start();
        assertHasKey(0);
    }

    /** Uses the system resolver configured in {@code /etc/resolv.conf}. */
    @Test
    @Tag("DN-04")
    @Tag("SD-18")
    @Tag("DN-02")
    @Tag("FL-49")
    void dnsSrvDiscovery() throws Exception {
        Process nameServer =
                network.addHost(NamespaceNetwork.NAME_SERVER).start(ExampleDnsServer.command());
        hosts.get(1).run("ip address add 10.0.1.111/24 dev eth0");
        infraMembers.forEach(member ->
                member.addFlags(
                        "--discovery-srv=example.com", "--discovery-setting=dns.retry-timeout=5m"));
        infraMembers.subList(0, 3).forEach(Member::launch);
        infraMembers.get(2).awaitLog("lookup infra2.example.com: no such host");
        infraMembers.get(0).awaitLog(READY_MESSAGE);

        nameServer.outputWriter().append('\n').flush();
        assertThreeMembersFormCluster();
        String getCommand = Binaries.quorateEtcdctl() + " --discovery-srv example.com get key";
        Wait.until(
                () -> clientHost.tryRun(getCommand).stdout().equals("key\nvalue\n"),
                () -> ": " + clientHost.tryRun(getCommand));
        assertFourthMemberIsRejected("cannot find local etcd member");
    }

    private void assertThreeMembersFormCluster() {
        infraMembers.subList(0, 3).forEach(member -> member.awaitLog(READY_MESSAGE));
        awaitEtcdctlOutput(0, "put key value", "OK");
        for (int i = 1; i < 3; i++) assertHasKey(i);
        String clientUrls = clientHost.run(CURL + "10.0.1.12:2379/v2/machines");
        assertEquals(
                "http://10.0.1.10:2379, http://10.0.1.11:2379, http://10.0.1.12:2379", clientUrls);
    }

    private void assertFourthMemberIsRejected(String reason) {
        Member fourth = infraMembers.get(3);
        fourth.launch();
        assertEquals(1, fourth.awaitExit(), fourth::diagnostics);
        assertTrue(fourth.log().contains(reason), fourth::diagnostics);
    }

    private void assertHasKey(int memberIndex) {
        awaitEtcdctlOutput(memberIndex, "get key", "key\nvalue");
    }

    /**
     * Runs etcdctl against a member until it prints the expected output. Early attempts may fail
     * during an election.
     */
    private void awaitEtcdctlOutput(int memberIndex, String args, String expected) {
        String command = etcdctlCommand("--endpoints=10.0.1.1" + memberIndex + ":2379 " + args);
        Wait.until(
                () -> clientHost.tryRun(command).stdout().strip().equals(expected),
                () -> ": " + clientHost.tryRun(command));
    }

    private static String etcdctlCommand(String args) {
        return "NO_PROXY='*' "
                + Binaries.etcdctl37()
                + " --dial-timeout=20s --command-timeout=20s "
                + args;
    }
}
