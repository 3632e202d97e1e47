package io.quorate.e2e.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.FaultInjectingCluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ProxyProcess;
import io.quorate.e2e.framework.history.RegisterClient;
import io.quorate.e2e.framework.history.WatchClient;
import io.quorate.engine.checker.LinearizabilityChecker;
import io.quorate.engine.checker.Operation;
import io.quorate.engine.checker.RegisterModel;
import io.quorate.engine.checker.RegisterModel.Input;
import io.quorate.engine.checker.RegisterModel.Output;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs {@code etcd grpc-proxy} as a process: each implementation in front of the other's member,
 * and Quorate's proxy while members are killed.
 *
 * <p>{@code -Dproxy.kills=30} makes a long run, and {@code -Dseed=N} repeats the kills.
 */
@Tag("ci")
final class ProxyIT {
    private static final int KILL_COUNT = Integer.getInteger("proxy.kills", 3);
    private static final long SEED = Long.getLong("seed", System.nanoTime());
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);
    private static final long RECOVERY_SECONDS = 90;
    private static final String LAST_KEY = "z/end";

    @RegisterExtension final Members members = Members.perTest();

    private final CountDownLatch stopSignal = new CountDownLatch(1);
    private final AtomicLong operationCount = new AtomicLong();

    /** The client is etcd's own etcdctl. */
    @Test
    @Tag("GP-01")
    @Tag("GP-08")
    @Tag("SD-47")
    @Tag("SD-51")
    void quorateProxyWorksInFrontOfEtcd() {
        verifyBasicCommands(Binaries.quorate(), Binaries.etcd37());
    }

    @Test
    void etcdProxyWorksInFrontOfQuorate() {
        verifyBasicCommands(Binaries.etcd37(), Binaries.quorate());
    }

    private void verifyBasicCommands(Path proxyBinary, Path serverBinary) {
        Member member = members.start("m1", serverBinary);
        try (ProxyProcess proxy =
                new ProxyProcess(
                        proxyBinary, member.endpoint(), List.of("--namespace=my-prefix/"))) {
            assertEquals("OK\n", etcdctl(proxy.endpoint(), "put", "my-key", "abc"));
            assertEquals("my-key\nabc\n", etcdctl(proxy.endpoint(), "get", "my-key"));
            assertEquals(
                    "my-prefix/my-key\nabc\n",
                    etcdctl(member.endpoint(), "get", "my-prefix/my-key"));
            assertEquals("my-key\nabc\n", etcdctl(proxy.endpoint(), "get", "", "--from-key"));
            String leaseId = etcdctl(proxy.endpoint(), "lease", "grant", "60").split(" ")[1];
            assertEquals(
                    "OK\n", etcdctl(proxy.endpoint(), "put", "--lease=" + leaseId, "held", "x"));
            String timeToLive = etcdctl(proxy.endpoint(), "lease", "timetolive", leaseId, "--keys");
            assertTrue(timeToLive.endsWith("attached keys([held])\n"), timeToLive);
            assertEquals(
                    "lease " + leaseId + " keepalived with TTL(60)\n",
                    etcdctl(proxy.endpoint(), "lease", "keep-alive", "--once", leaseId));
            assertTrue(
                    etcdctl(proxy.endpoint(), "lock", "l", "echo", "locked").endsWith("locked\n"));
            assertEquals("1\n", etcdctl(proxy.endpoint(), "del", "my-key"));
        }
    }

    /** Runs the proxy examples of etcd's documentation, with test addresses. */
    @Test
    @Tag("GP-13")
    @Tag("ME-41")
    @Tag("SD-49")
    @Tag("SD-50")
    @Tag("SD-52")
    @Tag("SD-53")
    @Tag("GP-14")
    @Tag("GP-15")
    void examplesFromEtcdDocumentationWork() throws Exception {
        Certificates certificates = new Certificates(members.newDirectory("keys"));
        certificates.issue("server");
        certificates.issue("client", "O=clients");
        String[] serverTlsFlags = {
            "--cert-file=" + certificates.certificate("server"),
            "--key-file=" + certificates.key("server"),
            "--trusted-ca-file=" + certificates.ca()
        };
        Member member = members.create("m1", Binaries.quorate(), serverTlsFlags).withTls();
        member.addFlags("--client-cert-auth", "--peer-auto-tls").start();
        List<String> flags =
                new ArrayList<>(
                        List.of(
                                "--cacert=" + certificates.ca(),
                                "--cert=" + certificates.certificate("client"),
                                "--key=" + certificates.key("client"),
                                "--resolver-prefix=___grpc_proxy_endpoint",
                                "--resolver-ttl=60"));
        try (ProxyProcess plaintextProxy =
                new ProxyProcess(Binaries.quorate(), member.endpoint(), flags)) {
            // A plaintext client can reach the member only through the proxy.
            String memberAddress = member.endpoint().replace("https://", "");
            String[] status = {"endpoint", "status", "--dial-timeout=2s", "--command-timeout=2s"};
            assertNotEquals(0, tryEtcdctl(memberAddress, status).exitCode());
            assertTrue(
                    etcdctl(plaintextProxy.endpoint(), "endpoint", "status")
                            .startsWith(plaintextProxy.endpoint()));
            // With --cluster, etcdctl checks the endpoints in the member list, which names the
            // proxy.
            String healthOutput =
                    tryEtcdctl(plaintextProxy.endpoint(), "endpoint", "health", "--cluster")
                            .stdout();
            assertTrue(
                    healthOutput.startsWith(plaintextProxy.endpoint() + " is healthy"),
                    healthOutput);

            String metricsUrl = "https://127.0.0.1:" + Member.freePort();
            flags.addAll(List.of(serverTlsFlags));
            flags.add("--metrics-addr=" + metricsUrl);
            try (ProxyProcess tlsProxy =
                    new ProxyProcess(Binaries.quorate(), member.endpoint(), flags)) {
                String[] memberListArgs = {"member", "list"};
                Wait.until(
                        () ->
                                etcdctl(plaintextProxy.endpoint(), memberListArgs).lines().count()
                                        == 2,
                        () -> ": two proxies in the member list");
                String memberList = etcdctl(plaintextProxy.endpoint(), memberListArgs);
                for (ProxyProcess proxy : List.of(plaintextProxy, tlsProxy)) {
                    assertTrue(
                            memberList.contains(", , " + proxy.endpoint() + ", false\n"),
                            memberList);
                }
                assertTrue(memberList.startsWith("0, started, "), memberList);
                assertTrue(
                        httpsGet(certificates, metricsUrl + "/metrics")
                                .contains("\netcd_server_has_leader 1"));
                String proxyMetrics = httpsGet(certificates, metricsUrl + "/proxy/metrics");
                for (String name :
                        List.of(
                                "watchers_coalescing",
                                "events_coalescing",
                                "cache_keys",
                                "cache_hits",
                                "cache_misses")) {
                    assertTrue(
                            proxyMetrics.contains("\netcd_grpc_proxy_" + name + "_total 0"),
                            proxyMetrics);
                }
            }
        }
    }

    private static String httpsGet(Certificates certificates, String url) {
        List<String> curl =
                List.of(
                        "curl",
                        "-sS",
                        "--http1.1",
                        "--cacert",
                        certificates.ca(),
                        "--cert",
                        certificates.certificate("client"),
                        "--key",
                        certificates.key("client"),
                        url);
        return Exec.run(curl, Map.of(), "").output();
    }

    private static String etcdctl(String endpoint, String... args) {
        return tryEtcdctl(endpoint, args).output();
    }

    private static Exec.Result tryEtcdctl(String endpoint, String... args) {
        List<String> command =
                new ArrayList<>(
                        List.of(Binaries.etcdctl37().toString(), "--endpoints=" + endpoint));
        command.addAll(List.of(args));
        return Exec.runEtcdctl(command, Map.of(), "");
    }

    @Test
    void historyThroughProxyIsLinearizableWhileMembersAreKilled() throws Exception {
        System.out.printf("proxy test: -Dseed=%d -Dproxy.kills=%d%n", SEED, KILL_COUNT);
        List<Client> clients = new ArrayList<>();
        try (FaultInjectingCluster cluster =
                        new FaultInjectingCluster(members, "tcp", List.of("file", "file", "file"));
                ProxyProcess proxy =
                        new ProxyProcess(
                                Binaries.quorate(),
                                String.join(",", cluster.endpoints()),
                                List.of())) {
            List<RegisterClient> registerClients = new ArrayList<>();
            List<Thread> workers = new ArrayList<>();
            for (int i = 1; i <= 4; i++) {
                clients.add(proxy.client(REQUEST_TIMEOUT));
                RegisterClient registerClient =
                        new RegisterClient(i, clients.getLast(), new Random(SEED + i));
                registerClients.add(registerClient);
                workers.add(Thread.ofVirtual().start(() -> runUntilStopped(registerClient)));
            }
            Map<WatchClient, Thread> watches = new HashMap<>();
            for (int i = 0; i < 3; i++) {
                clients.add(proxy.client(REQUEST_TIMEOUT));
                WatchClient watch = new WatchClient(clients.getLast(), LAST_KEY);
                watches.put(watch, Thread.ofVirtual().start(watch));
            }
            // The check needs completed operations, however slowly the members restart.
            Wait.until(() -> operationCount.get() >= 200, () -> "; seed " + SEED);
            killMembers(cluster);
            stopSignal.countDown();
            for (Thread worker : workers) {
                worker.join();
            }
            Wait.retry(
                    StatusRuntimeException.class, () -> clients.getFirst().kv().put(LAST_KEY, ""));
            verify(registerClients);
            verify(watches);
        } finally {
            stopSignal.countDown();
            clients.forEach(Client::close);
        }
    }

    private void runUntilStopped(RegisterClient registerClient) {
        Random random = new Random();
        while (!sleepUnlessStopped(random.nextInt(12))) {
            registerClient.runOperation();
            operationCount.incrementAndGet();
        }
    }

    private boolean sleepUnlessStopped(long millis) {
        try {
            return stopSignal.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private void killMembers(FaultInjectingCluster cluster) {
        Random random = new Random(SEED);
        for (int i = 0; i < KILL_COUNT; i++) {
            sleepUnlessStopped(500 + random.nextInt(1000));
            List<Member> all = cluster.members();
            Member randomMember = all.get(random.nextInt(all.size()));
            Member victim = i == 0 ? cluster.leader().orElse(randomMember) : randomMember;
            victim.kill();
            sleepUnlessStopped(random.nextInt(1000));
            victim.launch();
            Wait.until(
                    () -> FaultInjectingCluster.status(victim).isPresent(),
                    () -> " after a kill; seed " + SEED);
        }
    }

    private static void verify(List<RegisterClient> registerClients) {
        Map<String, List<Operation<Input, Output>>> histories = new HashMap<>();
        for (RegisterClient registerClient : registerClients) {
            registerClient
                    .histories()
                    .forEach((key, history) ->
                            histories.computeIfAbsent(key, k -> new ArrayList<>()).addAll(history));
        }
        long completedCount = 0;
        for (Map.Entry<String, List<Operation<Input, Output>>> entry : histories.entrySet()) {
            List<Operation<Input, Output>> history = RegisterModel.prune(entry.getValue());
            completedCount += history.stream().filter(Operation::hasKnownOutcome).count();
            var failure = LinearizabilityChecker.check(new RegisterModel(), history);
            assertTrue(
                    failure.isEmpty(),
                    () -> "seed " + SEED + ", " + entry.getKey() + ": " + failure.get());
        }
        assertTrue(
                completedCount > 50,
                "too few completed operations for a meaningful check: " + completedCount);
    }

    private static void verify(Map<WatchClient, Thread> watches) throws InterruptedException {
        for (Thread thread : watches.values()) {
            thread.join(TimeUnit.SECONDS.toMillis(RECOVERY_SECONDS));
            assertFalse(thread.isAlive(), "a watch did not receive the last key; seed " + SEED);
        }
        var changes = watches.keySet().iterator().next().changes();
        assertEquals(
                changes.size(),
                changes.keySet().stream().mapToLong(revision -> revision).max().orElseThrow() - 1,
                "every revision from 2 on must have events; seed " + SEED);
        for (WatchClient watch : watches.keySet()) {
            assertEquals(List.of(), watch.violations(changes), () -> "seed " + SEED);
        }
    }
}
