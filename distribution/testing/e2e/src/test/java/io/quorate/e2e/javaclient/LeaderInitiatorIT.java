package io.quorate.e2e.javaclient;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.e2e.framework.FaultInjectingCluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.spring.QuorateLockRegistry;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.integration.leader.AbstractCandidate;
import org.springframework.integration.leader.Context;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Runs Spring Integration's leader initiator on the starter's locks. Each candidate uses only one
 * member, as it would use an embedded one, so a fault of that member ends its leadership.
 */
@Tag("ci")
@Tag("timing")
final class LeaderInitiatorIT {
    private static final Duration TTL = Duration.ofSeconds(5);

    /** A leader has a tenth of the TTL to notice its loss. */
    private static final long HEARTBEAT_MILLIS = 200;

    @RegisterExtension final Members members = Members.perTest();

    private final List<Instance> instances = new ArrayList<>();
    private final Set<Instance> leaders = ConcurrentHashMap.newKeySet();
    private final List<String> overlaps = new CopyOnWriteArrayList<>();
    private final List<Long> tokens = new CopyOnWriteArrayList<>();

    @AfterEach
    void stopInstances() {
        instances.forEach(Instance::stop);
    }

    @Test
    void electsOneLeaderThroughAKillAndAPartition() {
        try (var cluster =
                new FaultInjectingCluster(members, "tcp", List.of("file", "file", "file"))) {
            cluster.members().forEach(member -> instances.add(new Instance(member)));
            instances.forEach(instance -> instance.initiator.start());
            Instance first = awaitLeaderOtherThan(null);

            first.member.kill();
            Instance second = awaitLeaderOtherThan(first);
            first.member.start();

            cluster.network().isolate(second.member);
            awaitLeaderOtherThan(second);
            cluster.network().heal();
            assertEquals(List.of(), overlaps);

            // Both former leaders can lead again. Spring revokes a leader that stops only after it
            // has unlocked, so these terms may overlap.
            for (int i = 0; i < instances.size(); i++) {
                Instance leader = awaitLeaderOtherThan(null);
                leader.stop();
                Wait.until(() -> !leaders.contains(leader));
            }
            assertEquals(tokens.stream().sorted().distinct().toList(), tokens);
        }
    }

    private Instance awaitLeaderOtherThan(Instance previous) {
        return Wait.value(
                () -> leaders.stream().filter(leader -> leader != previous).findAny(),
                () -> "leaders: " + leaders);
    }

    private final class Instance extends AbstractCandidate {
        final Member member;
        final Client client;
        final QuorateLockRegistry locks;
        final LockRegistryLeaderInitiator initiator;

        Instance(Member member) {
            super(member.name(), "leader");
            this.member = member;
            client =
                    Client.connect(
                            ClientConfig.builder()
                                    .endpoints(member.endpoint())
                                    .sessionTtl(TTL)
                                    .build());
            locks = new QuorateLockRegistry(client);
            initiator = new LockRegistryLeaderInitiator(locks, this);
            initiator.setHeartBeatMillis(HEARTBEAT_MILLIS);
            initiator.setApplicationEventPublisher(event -> System.out.println(event));
        }

        @Override
        public void onGranted(Context context) {
            tokens.add(locks.obtain(getRole()).fence().fencingToken());
            leaders.forEach(other -> overlaps.add(this + " was elected while " + other + " led"));
            leaders.add(this);
        }

        @Override
        public void onRevoked(Context context) {
            leaders.remove(this);
        }

        void stop() {
            initiator.stop();
            locks.close();
            client.close();
        }

        @Override
        public String toString() {
            return getId();
        }
    }
}
