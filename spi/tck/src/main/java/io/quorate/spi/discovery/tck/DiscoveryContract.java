package io.quorate.spi.discovery.tck;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import static java.util.Objects.requireNonNull;

import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.plugin.Settings.Definition;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/**
 * The TCK for {@link DiscoveryProvider}: one test per clause of its contract. A plugin's test class
 * extends this class.
 */
@Timeout(120)
@DisplayNameGeneration(DisplayNameGenerator.Standard.class)
public abstract class DiscoveryContract {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /**
     * How long a test waits before it assumes that discovery is blocked. A correct result that
     * takes longer is still awaited afterwards.
     */
    private static final Duration SHORT_WAIT = Duration.ofMillis(300);

    private static final Map<String, List<String>> SINGLE_MEMBER =
            Map.of("one", List.of("http://10.0.0.1:2380"));

    private static final List<String> MINORITY = List.of("a");
    private static final List<String> MAJORITY = List.of("a", "b");

    /** A member that has the name of an expected one, but another peer URL. */
    private static final Map<String, List<String>> DUPLICATE =
            Map.of("a", List.of("http://10.0.0.11:2380"));

    /** How long members get to register and see each other. A slow host can only hide a defect. */
    private static final Duration REGISTRATION_WAIT = Duration.ofSeconds(2);

    private static final Duration OUTAGE = Duration.ofSeconds(5);

    static {
        CapturedOutput.bindSlf4j();
    }

    private final List<Attempt> attempts = new ArrayList<>();

    /** Returns the plugin under test. */
    protected abstract DiscoveryProvider provider();

    /**
     * Prepares the plugin's backing service, such as a registry or DNS zone, for a new cluster.
     *
     * @param members the peer URLs by member name
     * @return the plugin settings that every member is started with
     */
    protected abstract Map<String, String> prepareCluster(Map<String, List<String>> members);

    /**
     * Returns whether the plugin learns the members' configured names. A plugin that knows only
     * addresses must generate the same names on all members, and identify the local one in {@link
     * InitialCluster#localName}.
     */
    protected boolean resolvesMemberNames() {
        return true;
    }

    /**
     * Returns the peer URLs of the test members a, b and c. Override this if the plugin cannot
     * represent the defaults.
     */
    protected Map<String, List<String>> members() {
        return defaultMembers();
    }

    private static Map<String, List<String>> defaultMembers() {
        Map<String, List<String>> members = new TreeMap<>();
        members.put("a", List.of("http://10.0.0.1:2380"));
        members.put("b", List.of("http://10.0.0.2:2380", "http://10.1.0.2:2380"));
        members.put("c", List.of("https://c.example.com:2380"));
        return members;
    }

    /**
     * Makes the backing service of the prepared cluster fail for the rest of the test, including on
     * open connections. Members may be waiting in {@code discover}. For a network service, connect
     * the plugin through a {@link io.quorate.spi.transport.tck.FaultyLink}, and take that down.
     *
     * @return false by default, which skips the tests of outages
     */
    protected boolean startOutage() throws Exception {
        return false;
    }

    @AfterEach
    final void stopDiscovery() {
        attempts.forEach(attempt -> attempt.thread.interrupt());
    }

    @Test
    final void providerMetadataIsValid() {
        assertTrue(provider().name().matches("[a-z][a-z0-9-]*"), provider().name());
        assertFalse(provider().description().isBlank());
        assertFalse(provider().description().contains("\n"));
        assertEquals(DiscoveryProvider.SPI_MAJOR, provider().spiMajor());
    }

    @Test
    final void singleMemberDiscoversItself() throws Exception {
        discoverAll(SINGLE_MEMBER, prepareCluster(SINGLE_MEMBER));
    }

    @Test
    final void allMembersDiscoverSameCompleteCluster() throws Exception {
        discoverAll(members(), prepareCluster(members()));
    }

    @Test
    final void discoveryIsIdempotent() throws Exception {
        Map<String, String> settings = prepareCluster(members());
        Map<String, InitialCluster> firstResults = discoverAll(members(), settings);
        for (String name : members().keySet()) {
            assertEquals(firstResults.get(name), start(env(name, members(), settings)).await());
        }
        assertEquals(firstResults, discoverAll(members(), settings));
    }

    /** Neither one member nor a majority may form a cluster. They start in reverse order. */
    @Test
    final void earlyMemberNeverGetsPartialCluster() throws Exception {
        Map<String, String> settings = prepareCluster(members());
        List<Attempt> early = new ArrayList<>();
        for (String name : List.of("c", "b")) {
            early.add(start(env(name, members(), settings)));
            early.getLast().thread.join(SHORT_WAIT);
        }
        early.forEach(this::assertNotPartial);
        Map<String, InitialCluster> results = discoverAll(members(), settings);
        for (Attempt attempt : early) {
            assertTrue(attempt.thread.join(TIMEOUT), "discovery blocks although all have started");
            attempt.result()
                    .ifPresent(result -> assertEquals(results.get(attempt.env.name()), result));
        }
    }

    @Test
    final void interruptAbortsDiscovery() throws Exception {
        Map<String, String> settings = prepareCluster(members());
        assertFailsSafely(MINORITY, settings, () -> awaitAttempts(SHORT_WAIT));
        discoverAll(members(), settings);
    }

    @Test
    @Tag("nightly")
    final void interruptNeverYieldsMajority() {
        assertFailsSafely(
                MAJORITY, prepareCluster(members()), () -> awaitAttempts(REGISTRATION_WAIT));
    }

    @Test
    final void timeoutNeverYieldsPartialCluster() {
        assertTimesOutSafely(MINORITY, 100, 1000, 5000);
    }

    @Test
    @Tag("ci")
    final void timeoutNeverYieldsMajority() {
        assertTimesOutSafely(MAJORITY, 1000, 5000);
    }

    private void assertTimesOutSafely(List<String> names, long... candidateMillis) {
        Map<String, String> settings = new HashMap<>(prepareCluster(members()));
        Duration wait = shortenTimeouts(settings, candidateMillis);
        assumeTrue(wait.isPositive(), "the plugin has no timeout setting");
        assertFailsSafely(names, settings, () -> awaitAttempts(wait));
    }

    /**
     * Sets each setting whose name suggests a deadline to the first duration that it accepts.
     *
     * @return the time by which all have expired, or zero if there are none
     */
    private Duration shortenTimeouts(Map<String, String> settings, long... candidateMillis) {
        Duration wait = Duration.ZERO;
        for (Definition definition : readSettings(settings).settings()) {
            if (!definition
                    .key()
                    .matches("(?!dial|connect|request|keepalive).*(timeout|deadline|wait).*")) {
                continue;
            }
            for (long millis : candidateMillis) {
                Map<String, String> shortened = new HashMap<>(settings);
                shortened.put(definition.key(), millis + "ms");
                if (readSettings(shortened).messages().toString().contains("no-such-setting")) {
                    settings.putAll(shortened);
                    wait = wait.plusMillis(millis).plusSeconds(1);
                    break;
                }
            }
        }
        return wait;
    }

    /** Lets the plugin read its settings, but adds an unknown one so that it goes no further. */
    private CapturedOutput readSettings(Map<String, String> settings) {
        Map<String, String> rejected = new HashMap<>(settings);
        rejected.put("no-such-setting", "1");
        return CapturedOutput.capture(provider(), env("a", members(), rejected));
    }

    @Test
    @Tag("nightly")
    final void outageNeverYieldsPartialCluster() {
        Map<String, String> settings = new HashMap<>(prepareCluster(members()));
        shortenTimeouts(settings, 1000);
        assumeOutage();
        assertFailsSafely(MINORITY, settings, () -> awaitAttempts(OUTAGE));
    }

    /** The outage begins while the members wait, and outlasts their timeouts. */
    @Test
    @Tag("nightly")
    final void outageNeverYieldsMajority() {
        Map<String, String> settings = new HashMap<>(prepareCluster(members()));
        shortenTimeouts(settings, OUTAGE.toMillis());
        assertFailsSafely(
                MAJORITY,
                settings,
                () -> {
                    awaitAttempts(REGISTRATION_WAIT);
                    assumeOutage();
                    awaitAttempts(OUTAGE);
                });
    }

    private void assumeOutage() {
        assumeTrue(
                assertDoesNotThrow(this::startOutage),
                "outages were not checked; override startOutage()");
    }

    /**
     * Starts some members, interrupts them after a scenario, and checks their results and output.
     */
    private void assertFailsSafely(
            List<String> names, Map<String, String> settings, Runnable scenario) {
        List<TestDiscoveryEnv> envs =
                names.stream().map(name -> env(name, members(), settings)).toList();
        CapturedOutput output =
                CapturedOutput.capture(
                        envs.getFirst(),
                        () -> {
                            envs.forEach(this::start);
                            scenario.run();
                            stopDiscovery();
                            awaitAttempts(TIMEOUT);
                        });
        for (Attempt attempt : attempts) {
            assertTrue(attempt.task.isDone(), "discovery blocks after an interrupt");
            assertNotPartial(attempt);
            if (attempt.result().isEmpty()) output.add(attempt.task.exceptionNow());
        }
        for (Definition definition : output.settings()) {
            if (definition.isSecret()) output.assertDoesNotContain(settings.get(definition.key()));
        }
    }

    /** Waits until all calls have returned, or the time has elapsed. */
    private void awaitAttempts(Duration wait) {
        long start = System.nanoTime();
        for (Attempt attempt : attempts) {
            assertDoesNotThrow(
                    () -> attempt.thread.join(wait.minusNanos(System.nanoTime() - start)));
        }
    }

    @Test
    @Tag("ci")
    final void duplicateNameDoesNotReplaceMember() throws Exception {
        Map<String, String> settings = prepareCluster(members());
        Map<String, InitialCluster> results = discoverAll(members(), settings);
        Attempt duplicate = start(env("a", DUPLICATE, settings));
        awaitAttempts(REGISTRATION_WAIT);
        assertEquals(
                List.of(),
                admitted(List.of(duplicate)),
                "a member has replaced another of the same name");
        // Repeating discovery on the original member could undo a replacement, so b is first.
        assertEquals(results.get("b"), start(env("b", members(), settings)).await());
        assertEquals(results, discoverAll(members(), settings));
    }

    /** The members may fail, or agree on either of the two. */
    @Test
    @Tag("nightly")
    final void duplicateNamesAreNotMerged() {
        Map<String, String> settings = prepareCluster(members());
        start(env("a", DUPLICATE, settings));
        for (String name : MAJORITY) start(env(name, members(), settings));
        awaitAttempts(REGISTRATION_WAIT);
        start(env("c", members(), settings));
        awaitAttempts(REGISTRATION_WAIT);
        List<InitialCluster> results = admitted(attempts);
        for (InitialCluster result : results) {
            String message = "two members of the same name were merged: " + result;
            assertEquals(members().size(), result.peerUrls().size(), message);
            for (List<String> urls : result.peerUrls().values()) {
                assertTrue(members().containsValue(urls) || DUPLICATE.containsValue(urls), message);
            }
            assertEquals(results.getFirst(), result);
        }
    }

    @Test
    final void lateSurplusMemberDoesNotChangeCluster() throws Exception {
        Map<String, String> settings = prepareCluster(members());
        Map<String, InitialCluster> results = discoverAll(members(), settings);
        List<Attempt> surplus = startSurplusMembers(settings);
        surplus.getLast().thread.join(SHORT_WAIT);
        assertEquals(results, discoverAll(members(), settings));
        assertEquals(List.of(), admitted(surplus), "a surplus member forms another cluster");
    }

    /** Any of the members may win, but the winners must agree. */
    @RepeatedTest(3)
    final void competingMembersFormOneCluster() throws Exception {
        Map<String, String> settings = prepareCluster(members());
        List<Attempt> all = new ArrayList<>(startSurplusMembers(settings));
        for (String name : members().keySet()) all.add(start(env(name, members(), settings)));
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        do {
            for (Attempt attempt : all) attempt.thread.join(20);
            assertTrue(
                    System.nanoTime() - deadline < 0, "discovery blocks although all have started");
        } while (admitted(all).size() < members().size()
                && all.stream().anyMatch(attempt -> attempt.thread.isAlive()));
        List<InitialCluster> results = admitted(all);
        for (InitialCluster result : results) {
            assertEquals(members().size(), result.peerUrls().size(), results::toString);
            assertEquals(results.getFirst(), result);
        }
    }

    /** Starts members that are not expected, with names before and after the expected ones. */
    private List<Attempt> startSurplusMembers(Map<String, String> settings) {
        var surplus =
                Map.of("0", List.of("http://10.0.0.10:2380"), "z", List.of("http://10.9.0.1:2380"));
        return Stream.of("0", "z").map(name -> start(env(name, surplus, settings))).toList();
    }

    /** Returns the results so far that contain their member. The server rejects the others. */
    private static List<InitialCluster> admitted(List<Attempt> candidates) {
        List<InitialCluster> results = new ArrayList<>();
        for (Attempt attempt : candidates) {
            attempt.result()
                    .filter(result -> result.peerUrls().containsValue(attempt.env.peerUrls()))
                    .map(result -> new InitialCluster(result.peerUrls(), result.token()))
                    .ifPresent(results::add);
        }
        return results;
    }

    @Test
    final void sevenMembersWithSimilarNamesAndUrlsAreDistinguished() throws Exception {
        assumeTrue(members().equals(defaultMembers()), "the plugin restricts peer URLs");
        Map<String, List<String>> members = new TreeMap<>();
        for (int i : new int[] {1, 10, 11, 2, 20, 21}) {
            members.put("etcd-" + i, List.of("http://10.0.0.1:238" + i));
        }
        members.put("Etcd.example", List.of("http://[2001:db8::1]:2380"));
        discoverAll(members, prepareCluster(members));
    }

    @Test
    final void configuredTokenIsNotReplacedByDefault() {
        TestDiscoveryEnv env = env("one", SINGLE_MEMBER, prepareCluster(SINGLE_MEMBER));
        String token =
                start(
                                new TestDiscoveryEnv(
                                        env.name(), env.peerUrls(), "configured", env.settings()))
                        .await()
                        .token();
        assertFalse(
                token.isEmpty() || token.equals(env.token()),
                "the token must be DiscoveryEnv.token(), or that of the discovery mechanism");
    }

    @Test
    final void unknownSettingIsRejectedByName() {
        Map<String, String> settings = new HashMap<>(prepareCluster(SINGLE_MEMBER));
        settings.put("no-such-setting", "1");
        IllegalArgumentException exception =
                assertThrows(
                        IllegalArgumentException.class,
                        () -> provider().discover(env("one", SINGLE_MEMBER, settings)));
        String message = String.valueOf(exception.getMessage());
        assertTrue(message.contains("no-such-setting"), message);
    }

    /**
     * Checks both valid and invalid secrets. The JDK's loggers, SLF4J and the standard streams are
     * inspected.
     */
    @Test
    final void secretsDoNotLeakIntoErrorsOrLogs() {
        Map<String, String> settings = new HashMap<>(prepareCluster(SINGLE_MEMBER));
        CapturedOutput firstOutput =
                CapturedOutput.capture(provider(), env("one", SINGLE_MEMBER, settings));
        for (Definition definition : firstOutput.settings()) {
            // The path of a file that holds a secret is not one.
            boolean looksSecret =
                    definition.key().matches(".*(password|passphrase|secret).*(?<!-file)");
            assertTrue(
                    definition.isSecret() || !looksSecret,
                    definition.key() + " must be read with Settings.getSecret");
        }
        List<Definition> secrets =
                firstOutput.settings().stream().filter(Definition::isSecret).toList();
        secrets.forEach(
                definition -> firstOutput.assertDoesNotContain(settings.get(definition.key())));
        for (Definition definition : secrets) {
            Map<String, String> invalidSettings = new HashMap<>(settings);
            invalidSettings.put(definition.key(), "invalid-secret-value");
            CapturedOutput invalidSecretOutput =
                    CapturedOutput.capture(provider(), env("one", SINGLE_MEMBER, invalidSettings));
            invalidSecretOutput.assertDoesNotContain("invalid-secret-value");
        }
        assumeTrue(
                secrets.isEmpty()
                        || CapturedOutput.capturesSlf4j(env("one", SINGLE_MEMBER, settings)),
                "SLF4J was not checked for secrets; make slf4j-jdk14 the only SLF4J provider of the tests");
    }

    /**
     * Runs discovery for all members concurrently, because a plugin may block until all have
     * registered, and verifies the results.
     */
    private Map<String, InitialCluster> discoverAll(
            Map<String, List<String>> members, Map<String, String> settings) throws Exception {
        List<Attempt> started =
                members.keySet().stream().map(name -> start(env(name, members, settings))).toList();
        for (Attempt attempt : started) {
            assertTrue(attempt.thread.join(TIMEOUT), "discovery blocks although all have started");
        }
        Map<String, InitialCluster> results = new TreeMap<>();
        for (Attempt attempt : started) {
            String name = attempt.env.name();
            // A plugin may fail instead of waiting for the others, but now all have registered.
            InitialCluster result =
                    attempt.result().orElseGet(() -> start(env(name, members, settings)).await());
            assertComplete(name, members, result);
            results.put(name, result);
        }
        long distinctResultCount =
                results.values().stream()
                        .map(result -> new InitialCluster(result.peerUrls(), result.token()))
                        .distinct()
                        .count();
        assertEquals(1, distinctResultCount, results::toString);
        return results;
    }

    private Attempt start(TestDiscoveryEnv env) {
        DiscoveryProvider plugin = provider();
        var task = new FutureTask<>(() -> plugin.discover(env));
        Thread thread = Thread.ofPlatform().daemon().name("discover-" + env.name()).start(task);
        attempts.add(new Attempt(env, thread, task));
        return attempts.getLast();
    }

    /** One call of {@link DiscoveryProvider#discover}. */
    private record Attempt(TestDiscoveryEnv env, Thread thread, Future<InitialCluster> task) {
        /** Returns empty while the call blocks, or if it has failed as the contract allows. */
        Optional<InitialCluster> result() {
            if (!task.isDone()) return Optional.empty();
            if (task.state() == Future.State.SUCCESS) return Optional.of(task.resultNow());
            if (task.exceptionNow() instanceof DiscoveryException) return Optional.empty();
            throw new AssertionError("expected a DiscoveryException", task.exceptionNow());
        }

        InitialCluster await() {
            assertTrue(assertDoesNotThrow(() -> thread.join(TIMEOUT)), "discovery still blocks");
            return result().orElseThrow(() -> (DiscoveryException) task.exceptionNow());
        }
    }

    private void assertNotPartial(Attempt attempt) {
        attempt.result().ifPresent(result -> assertComplete(attempt.env.name(), members(), result));
    }

    /** Asserts that the result contains all members and identifies the local one. */
    private void assertComplete(
            String name, Map<String, List<String>> members, InitialCluster result) {
        if (resolvesMemberNames()) assertEquals(members, result.peerUrls());
        assertEquals(members.size(), result.peerUrls().size(), result::toString);
        assertEquals(new HashSet<>(members.values()), new HashSet<>(result.peerUrls().values()));
        String localName = result.localName().isEmpty() ? name : result.localName();
        assertEquals(members.get(name), result.peerUrls().get(localName), result::toString);
    }

    private TestDiscoveryEnv env(
            String name, Map<String, List<String>> members, Map<String, String> settings) {
        return TestDiscoveryEnv.of(name, requireNonNull(members.get(name)), provider(), settings);
    }
}
