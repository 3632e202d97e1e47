package io.quorate.e2e.javaclient;

import io.quorate.api.client.Client;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.FaultInjectingCluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.javaclient.FaultSchedule.MemberFault;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Runs {@link Workload}s on Java clients with default settings, while a {@link FaultSchedule} harms
 * three members and the clients' connections. There is one client for each way to name the members.
 *
 * <p>Every run starts with the same four faults, and continues with random ones. {@code
 * -Dclient.faults=N} sets the number of random faults in the nightly runs. {@code -Dseed=N} repeats
 * the faults, though not their exact timing.
 */
@Tag("ci")
@Tag("timing")
final class ClientFaultIT {
    private static final long SEED = Long.getLong("seed", System.nanoTime());
    private static final int NIGHTLY_FAULTS = Integer.getInteger("client.faults", 10);

    /** Both kinds last for 5 seconds. A simple token expires only on a member where it is idle. */
    enum Tokens {
        JWT,
        SIMPLE
    }

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void clientsSurviveFaults() throws Exception {
        run(Binaries.quorate(), Tokens.JWT, 1);
    }

    @Test
    void locksSurviveLoadRejectionsAndAlarms() throws Exception {
        try (var cluster =
                        FaultInjectingCluster.startMixed(
                                members,
                                Collections.nCopies(3, Binaries.quorate()),
                                "--max-concurrent-streams=100");
                Client client = ProxiedClient.connect(cluster.endpoints());
                Client rival = ProxiedClient.connect(cluster.endpoints())) {
            new LoadFaults(cluster.members(), client, rival).injectAll();
        }
    }

    @Tag("nightly")
    @ParameterizedTest
    @EnumSource
    void clientsSurviveManyFaults(Tokens tokens) throws Exception {
        run(Binaries.quorate(), tokens, NIGHTLY_FAULTS);
    }

    @Tag("nightly")
    @ParameterizedTest
    @EnumSource
    void clientsSurviveManyFaultsOfEtcd(Tokens tokens) throws Exception {
        run(Binaries.etcd37(), tokens, NIGHTLY_FAULTS);
    }

    private static List<Workload> workloads(List<ProxiedClient> clients, long seed) {
        List<Workload> workloads =
                new ArrayList<>(
                        List.of(new KvWorkload(clients, seed), new RecipeWorkload(clients)));
        for (var api : LockWorkload.Api.values()) {
            workloads.add(LockWorkload.takingTurns(api, clients, seed));
            for (int i = 0; i < clients.size(); i++) {
                ProxiedClient standby = clients.get((i + 1) % clients.size());
                workloads.add(LockWorkload.withStandby(api, clients.get(i), standby));
            }
        }
        return workloads;
    }

    private void run(Path server, Tokens tokens, int randomFaults) throws Exception {
        System.out.printf("seed %d, %s tokens, %s%n", SEED, tokens, server);
        long seed = SEED + tokens.ordinal();
        List<ProxiedClient> clients = new ArrayList<>();
        var runner = new WorkloadRunner();
        try (var cluster = startCluster(server, tokens);
                Client observer = ProxiedClient.connect(cluster.endpoints())) {
            for (var naming : ProxiedClient.Naming.values()) {
                clients.add(new ProxiedClient(naming, cluster.members()));
            }
            List<Workload> workloads = workloads(clients, seed);
            workloads.forEach(workload -> workload.start(runner));
            runner.awaitProgress(Duration.ZERO);

            boolean isEtcd = server.equals(Binaries.etcd37());
            var schedule = new FaultSchedule(cluster, isEtcd, clients, runner, seed);
            // This fault needs a late renewal. With authentication, an expired token can reject it.
            schedule.cutOffClient();
            enableAuthentication(cluster.members().getFirst());
            schedule.inject(MemberFault.FREEZE, true, true);
            schedule.inject(MemberFault.ISOLATE, true, true);
            schedule.inject(MemberFault.KILL, true, true);
            for (int i = 0; i < randomFaults; i++) schedule.injectRandomFault();

            runner.stop();
            workloads.forEach(workload -> workload.check(observer));
            runner.throwFirstFailure();
        } finally {
            runner.abort();
            clients.forEach(ProxiedClient::close);
        }
    }

    private FaultInjectingCluster startCluster(Path server, Tokens tokens) throws IOException {
        Path key = Files.writeString(members.newDirectory("jwt").resolve("key"), "k".repeat(32));
        String tokenFlag =
                switch (tokens) {
                    case JWT -> "--auth-token=jwt,sign-method=HS256,ttl=5s,priv-key=" + key;
                    case SIMPLE -> "--auth-token-ttl=5";
                };
        List<String> flags = new ArrayList<>(List.of(tokenFlag, "--bcrypt-cost=4"));
        // etcd 3.7.5 panics if it authorizes a request while it installs a snapshot, because its
        // auth store still reads the closed backend. With a long log, it needs no snapshot.
        if (server.equals(Binaries.etcd37())) flags.add("--snapshot-catchup-entries=1000000");
        return FaultInjectingCluster.startMixed(
                members, Collections.nCopies(3, server), flags.toArray(String[]::new));
    }

    private static void enableAuthentication(Member member) {
        String root = "root:" + ProxiedClient.PASSWORD;
        Wait.until(() -> {
            member.etcdctl("user", "add", root);
            return member.etcdctl("--user=" + root, "auth", "enable").exitCode() == 0;
        });
    }
}
