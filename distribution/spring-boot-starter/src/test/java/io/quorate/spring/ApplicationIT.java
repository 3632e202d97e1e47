package io.quorate.spring;

import static io.quorate.spring.Applications.application;
import static io.quorate.spring.Applications.embedding;
import static io.quorate.spring.Applications.memberFlags;
import static io.quorate.spring.Applications.openClientPort;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.MeterRegistry;
import io.quorate.api.client.Client;
import io.quorate.api.client.Election;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmType;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.server.QuorateServer;
import io.quorate.testing.Certificates;
import io.quorate.testing.TcpProxy;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.boot.health.actuate.endpoint.HealthEndpoint;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;

/** Runs Spring Boot applications against real members. */
class ApplicationIT {
    @TempDir Path directory;

    /** Takes part in both kinds of election, and writes while it starts and stops. */
    static class Candidates {
        @Bean
        Election election(Client client) {
            return client.election("job", "app", term -> new CountDownLatch(1).await());
        }

        @Bean
        LockRegistryLeaderInitiator initiator(LockRegistry<?> locks) {
            return new LockRegistryLeaderInitiator(locks, new DefaultCandidate("app", "role"));
        }

        @Bean
        AutoCloseable writer(Client client) {
            client.kv().put("state", "started");
            return () -> client.kv().put("state", "stopped");
        }
    }

    @Test
    void memberOutlivesItsUsersAndLeadersResign() {
        Map<String, String> flags = memberFlags(directory, "a");
        QuorateServer member;
        ApplicationAvailability availability;
        try (var context = embedding(flags).sources(Candidates.class).run()) {
            member = context.getBean(QuorateServer.class);
            availability = context.getBean(ApplicationAvailability.class);
            Wait.until(context.getBean(Election.class)::isLeader);
            Wait.until(context.getBean(LockRegistryLeaderInitiator.class).getContext()::isLeader);
            assertEquals(1, meter(context, "quorate.member.leader"));
        }

        assertTrue(member.terminated().isDone());
        assertEquals(LivenessState.CORRECT, availability.getLivenessState());
        try (var restarted = Members.start(flags);
                Client client = restarted.client()) {
            assertEquals(
                    List.of("state=stopped"),
                    client.kv().scan("").stream()
                            .map(kv ->
                                    kv.getKey().toStringUtf8() + "=" + kv.getValue().toStringUtf8())
                            .toList());
        }
    }

    @Test
    void readinessFollowsTheQuorumAndRemovalBreaksLiveness() {
        Map<String, String> flags = memberFlags(directory, "a");
        Map<String, String> peerFlags = memberFlags(directory, "b");
        String cluster = flags.get("initial-cluster") + "," + peerFlags.get("initial-cluster");
        flags.put("initial-cluster", cluster);
        peerFlags.put("initial-cluster", cluster);
        peerFlags.put("strict-reconfig-check", "false");

        try (var context = embedding(flags).run()) {
            assertEquals(Status.OUT_OF_SERVICE, health(context, "readiness"));
            assertEquals(Status.DOWN, health(context, "quorate"));
            assertEquals(Status.UP, health(context, "liveness"));

            try (var peer = Members.start(peerFlags);
                    Client client = peer.client()) {
                awaitHealth(context, "readiness", Status.UP);
                awaitHealth(context, "quorate", Status.UP);
                AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
                assertEquals(Status.OUT_OF_SERVICE, health(context, "readiness"));
                AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);

                QuorateServer member = context.getBean(QuorateServer.class);
                long id = member.leadership().memberId();
                Wait.retry(RequestFailedException.class, () -> client.cluster().remove(id));

                awaitHealth(context, "liveness", Status.DOWN);
                assertEquals(Status.OUT_OF_SERVICE, health(context, "readiness"));
                assertEquals(Status.DOWN, health(context, "quorate"));
                assertEquals(0, meter(context, "quorate.member.leader"));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void memberThatEndsDuringTheStartBreaksLiveness(boolean lazy) {
        class StopsMember implements ApplicationListener<ApplicationStartedEvent> {
            @Override
            public void onApplicationEvent(ApplicationStartedEvent event) {
                event.getApplicationContext().getBean(QuorateServer.class).close();
            }
        }
        var application = embedding(memberFlags(directory, "a")).lazyInitialization(lazy);
        try (var context = application.listeners(new StopsMember()).run()) {
            assertEquals(Status.DOWN, health(context, "liveness"));
        }
    }

    @Test
    void flagsComeFromYamlAndFromTheEnvironment() throws Exception {
        Map<String, String> flags = memberFlags(directory, "a");
        flags.remove("listen-client-urls");
        List<String> urls =
                List.of(
                        "http://127.0.0.1:" + Applications.freePort(),
                        "http://127.0.0.1:" + Applications.freePort());
        String yaml =
                """
                quorate.member:
                  listen-client-urls: [%s]
                  max-txn-ops: 1
                  strict-reconfig-check: false
                """;
        Path file =
                Files.writeString(
                        directory.resolve("member.yaml"), yaml.formatted(String.join(", ", urls)));
        var environment = new StandardEnvironment();
        String variables = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
        environment
                .getPropertySources()
                .replace(
                        variables,
                        new SystemEnvironmentPropertySource(
                                variables,
                                Map.of(
                                        "QUORATE_MEMBER_DATA_DIR",
                                        directory.resolve("moved").toString(),
                                        "QUORATE_MEMBER_ADVERTISE_CLIENT_URLS",
                                        String.join(",", urls),
                                        "QUORATE_RELEASE",
                                        "not a property")));

        try (var context =
                embedding(flags).environment(environment).run("--spring.config.import=" + file)) {
            Client client = context.getBean(Client.class);
            client.kv().put("key", "value");

            assertEquals(urls, client.cluster().list(true).getMembers(0).getClientURLsList());
            assertThrows(RequestFailedException.class, client.kv().txn().get("a").get("b")::commit);
            assertTrue(Files.exists(directory.resolve("moved")));
            assertFalse(Files.exists(directory.resolve("a")));
        }
    }

    @Test
    void remoteClientUsesSslBundleAndIsHealthyWithoutPermissions() throws Exception {
        var ca = new Certificates(directory);
        ca.issueForJdk("member");
        ca.issueForJdk("app");
        Map<String, String> flags = memberFlags(directory, "a");
        int port = openClientPort(flags, "https");
        flags.put("cert-file", ca.certificate("member"));
        flags.put("key-file", ca.key("member"));
        flags.put("trusted-ca-file", ca.ca());
        flags.put("client-cert-auth", "true");
        flags.put(
                "root-password-file",
                Files.writeString(directory.resolve("root"), "secret").toString());

        try (var member = Members.start(flags);
                Client root =
                        member.client(
                                ClientConfig.builder().credentials("root", "secret").build());
                var proxy = new TcpProxy(port);
                var context =
                        application(
                                        "quorate.endpoints=https://127.0.0.1:" + proxy.port(),
                                        "quorate.username=user",
                                        "quorate.password=password",
                                        "quorate.ssl-bundle=cluster",
                                        "spring.ssl.bundle.pem.cluster.keystore.certificate="
                                                + ca.certificate("app"),
                                        "spring.ssl.bundle.pem.cluster.keystore.private-key="
                                                + ca.key("app"),
                                        "spring.ssl.bundle.pem.cluster.truststore.certificate="
                                                + ca.ca())
                                .run()) {
            member.ready().join();
            assertEquals(Status.DOWN, health(context, "quorate"), "the user does not exist");

            root.call(
                    AuthGrpc.getUserAddMethod(),
                    AuthUserAddRequest.newBuilder()
                            .setName("user")
                            .setPassword("password")
                            .build());
            awaitHealth(context, "quorate", Status.UP);
            Wait.until(() -> meter(context, "quorate.up") == 1);
            QuorateLock forbidden = context.getBean(QuorateLockRegistry.class).obtain("a");
            assertThrows(CannotAcquireLockException.class, forbidden::lock);

            proxy.responses().block();
            Wait.until(() -> meter(context, "quorate.up") == 0);
            assertEquals(Status.UP, health(context, "readiness"));
            proxy.responses().heal();
        }
    }

    @Test
    void metricsCountHeldAndLostLocks() {
        try (var context = embedding(memberFlags(directory, "a")).run()) {
            Client client = context.getBean(Client.class);
            QuorateLock lock = context.getBean(QuorateLockRegistry.class).obtain("a");
            lock.lock();
            assertEquals(1, meter(context, "quorate.locks.held"));
            assertEquals(1, meter(context, "quorate.locks.wait"));
            assertEquals(0, meter(context, "quorate.locks.lost"));

            client.kv().delete(client.kv().prefix("a/").getFirst().getKey().toStringUtf8());

            Wait.until(() -> meter(context, "quorate.locks.lost") == 1);
            assertThrows(ConcurrentModificationException.class, lock::unlock);
            assertEquals(0, meter(context, "quorate.locks.held"));
        }
    }

    @Test
    void eachMeterOfTheMemberHasASource() {
        try (var context = embedding(memberFlags(directory, "a")).run()) {
            context.getBean(Client.class).kv().put("key", "value");

            Wait.until(() -> meter(context, "quorate.member.keys") == 1);
            assertTrue(meter(context, "quorate.member.fsync") > 0);
            String metrics = context.getBean(QuorateServer.class).metrics();
            MemberMeters.COUNTERS
                    .values()
                    .forEach(name -> {
                        assertTrue(metrics.contains("\n" + name + " "), name);
                        assertTrue(metrics.contains("# TYPE " + name + " counter\n"), name);
                    });
            MemberMeters.GAUGES
                    .keySet()
                    .forEach(name ->
                            assertFalse(
                                    Double.isNaN(meter(context, "quorate.member." + name)), name));
        }
    }

    @Test
    void applicationStartsWhileTheStoreIsFullAndReportsIt() {
        Map<String, String> flags = memberFlags(directory, "a");
        var alarm = AlarmRequest.newBuilder().setAlarm(AlarmType.NOSPACE);
        try (var member = Members.start(flags);
                Client client = member.client()) {
            alarm.setMemberID(client.cluster().list(true).getMembers(0).getID());
            client.maintenance().alarm(alarm.setAction(AlarmRequest.AlarmAction.ACTIVATE).build());
        }

        try (var context = embedding(flags).sources(LifecycleIT.Job.class).run()) {
            assertEquals(Status.DOWN, health(context, "quorate"));

            context.getBean(Client.class)
                    .maintenance()
                    .alarm(alarm.setAction(AlarmRequest.AlarmAction.DEACTIVATE).build());

            assertEquals(Status.UP, health(context, "quorate"));
            Wait.until(context.getBean(Election.class)::isLeader);
        }
    }

    @Test
    void restoreRunsOnceAndWorksWithAutomaticMembership() throws Exception {
        Path snapshot = directory.resolve("backup.db");
        try (var member = Members.start(memberFlags(directory, "old"));
                Client client = member.client()) {
            client.kv().put("key", "saved");
            client.maintenance().saveSnapshot(snapshot);
        }
        Map<String, String> flags = memberFlags(directory, "app-0");
        flags.remove("initial-cluster");
        flags.put("discovery-plugin", "auto");
        flags.put(
                "discovery-setting[0]",
                "auto.peer-url="
                        + flags.remove("initial-advertise-peer-urls")
                                .replace("127.0.0.1", "127.0.{ordinal}.1"));
        flags.put("discovery-setting[1]", "auto.size=1");
        flags.put("membership-secret", "s".repeat(64));
        String[] restore = {
            "--quorate.restore-snapshot=" + snapshot, "--quorate.restore-time=2027-01-01T00:00:00Z"
        };

        try (var context = embedding(flags).run(restore)) {
            assertTrue(context.getBean(Client.class).kv().compareAndSet("key", "saved", "newer"));
        }

        Throwable leftover =
                assertThrows(
                        RuntimeException.class,
                        () -> embedding(flags).properties("logging.level.root=off").run(restore));
        assertTrue(
                leftover.getMessage().contains("remove quorate.restore-snapshot"),
                leftover.getMessage());
        try (var context = embedding(flags).run()) {
            assertTrue(context.getBean(Client.class).kv().compareAndSet("key", "newer", "newest"));
        }
    }

    private static void awaitHealth(ApplicationContext context, String path, Status expected) {
        Wait.until(() -> health(context, path).equals(expected));
    }

    private static Status health(ApplicationContext context, String path) {
        return context.getBean(HealthEndpoint.class).healthForPath(path).getStatus();
    }

    private static double meter(ApplicationContext context, String name) {
        return context.getBean(MeterRegistry.class)
                .get(name)
                .meter()
                .measure()
                .iterator()
                .next()
                .getValue();
    }
}
