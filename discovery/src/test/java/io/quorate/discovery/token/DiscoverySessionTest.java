package io.quorate.discovery.token;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.discovery.token.DiscoveryRegistry.Entry;
import io.quorate.discovery.token.DiscoveryRegistry.State;
import io.quorate.discovery.token.DiscoveryRegistry.UnavailableException;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.discovery.tck.TestDiscoveryEnv;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class DiscoverySessionTest {
    private final List<Entry> members = new ArrayList<>();
    private final Deque<Entry> pendingMembers = new ArrayDeque<>();
    private final List<Long> backoffSeconds = new ArrayList<>();
    private String size = "3";

    /** The number of upcoming requests that fail as unavailable. */
    private int remainingFailures;

    @Test
    @Tag("DS-02")
    @Tag("D3-03")
    void memberRegistersAndWaitsForOthers() {
        members.add(new Entry("1", "a=http://a:1"));
        pendingMembers.add(new Entry("3", "c=http://c:1,c=http://c:2"));
        InitialCluster cluster = join("b");
        assertEquals("a=http://a:1,b=http://b:1,c=http://c:1,c=http://c:2", cluster.toString());
        assertEquals("t", cluster.token());
        assertEquals(List.of(), backoffSeconds);
    }

    @Test
    @Tag("DS-03")
    @Tag("DS-04")
    void earliestRegistrationsFormTheCluster() {
        registerAll("a", "b", "c");
        assertEquals(
                "failed to join discovery cluster (discovery: cluster is full); create another"
                        + " token for a new cluster, or add this member to the running one with etcdctl"
                        + " member add",
                joinErrorMessage("d"));
        assertEquals(3, members.size());
        // A registered member that retries after a crash keeps its position.
        assertEquals("a=http://a:1,b=http://b:1,c=http://c:1", join("b").toString());
    }

    private void registerAll(String... names) {
        for (String name : names) {
            members.add(
                    new Entry(
                            Long.toHexString(memberEnv(name).memberId("t")),
                            registrationValue(name)));
        }
    }

    /** Two members register concurrently for the last position. */
    @Test
    void memberThatLosesRegistrationRaceIsRejected() {
        size = "1";
        pendingMembers.add(new Entry("1", "a=http://a:1"));
        DiscoveryRegistry racingRegistry =
                new InMemoryRegistry() {
                    @Override
                    public void register(Entry member) {
                        members.add(pendingMembers.remove());
                        members.add(member);
                    }
                };
        assertThrows(DiscoveryException.class, () -> join("b", racingRegistry));
    }

    @Test
    @Tag("DS-05")
    @Tag("SD-15")
    @Tag("EX-09")
    void duplicateNamesAreRejected() {
        size = "2";
        members.add(new Entry("1", "a=http://other:1"));
        assertEquals(
                "failed to join discovery cluster (discovery: found duplicate name); give each"
                        + " member a unique --name and start again with a new token:"
                        + " [a=http://other:1, a=http://a:1]",
                joinErrorMessage("a"));
    }

    @ParameterizedTest
    @Tag("DS-05")
    @ValueSource(strings = {"three", "0", "-1", "", "10000", "1.5"})
    void invalidSizeIsRejected(String invalidSize) {
        size = invalidSize;
        assertEquals(
                "failed to join discovery cluster (discovery: size key is bad); it is \"%s\" and must be a number: put 3"
                        .formatted(invalidSize),
                joinErrorMessage("a"));
    }

    /**
     * The registry is unavailable at first, and again while the member waits. The backoff resets in
     * between.
     */
    @Test
    @Tag("DS-06")
    void unavailableRegistryIsRetriedWithExponentialBackoff() {
        remainingFailures = 10;
        size = "2";
        DiscoveryRegistry flakyRegistry =
                new InMemoryRegistry() {
                    private boolean failedOnce;

                    @Override
                    public void awaitChange(long revision) throws UnavailableException {
                        if (!failedOnce) remainingFailures = 2;
                        failedOnce = true;
                        pendingMembers.add(new Entry("2", "b=http://b:1"));
                        super.awaitChange(revision);
                    }
                };
        assertEquals("a=http://a:1,b=http://b:1", join("a", flakyRegistry).toString());
        assertEquals(
                List.of(2L, 4L, 8L, 16L, 32L, 64L, 128L, 256L, 256L, 256L, 2L, 4L), backoffSeconds);
    }

    private InitialCluster join(String name) {
        return join(name, new InMemoryRegistry());
    }

    private InitialCluster join(String name, DiscoveryRegistry registry) {
        return new DiscoverySession(registry, memberEnv(name), "t", this::recordBackoff).join();
    }

    private void recordBackoff(Duration duration) {
        backoffSeconds.add(duration.toSeconds());
    }

    private String joinErrorMessage(String name) {
        return assertThrows(DiscoveryException.class, () -> join(name)).getMessage();
    }

    private static TestDiscoveryEnv memberEnv(String name) {
        String url = "http://" + name + ":1";
        return TestDiscoveryEnv.of(name, List.of(url), new TokenDiscoveryProvider(), Map.of());
    }

    private static String registrationValue(String name) {
        return name + "=http://" + name + ":1";
    }

    /** An in-memory registry. Each {@code awaitChange} registers one pending member. */
    private class InMemoryRegistry implements DiscoveryRegistry {
        @Override
        public State read() throws UnavailableException {
            failIfUnavailable();
            return new State(Optional.of(size), List.copyOf(members), members.size());
        }

        @Override
        public void register(Entry member) throws UnavailableException {
            failIfUnavailable();
            if (!members.contains(member)) members.add(member);
        }

        @Override
        public void awaitChange(long revision) throws UnavailableException {
            failIfUnavailable();
            members.add(pendingMembers.remove());
        }

        private void failIfUnavailable() throws UnavailableException {
            if (remainingFailures == 0) return;
            remainingFailures--;
            throw new UnavailableException("unavailable", null);
        }

        @Override
        public String commandToSetSize() {
            return "put 3";
        }

        @Override
        public void close() {}
    }
}
