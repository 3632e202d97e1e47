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
     * Makes the backing service of the prepared cluster fail for the rest of the test.
     *
     * @return false by default, which skips the test of an outage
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
        assertFailsSafely(settings, SHORT_WAIT);
        discoverAll(members(), settings);
    }

    /** Shortens each duration setting whose name suggests a deadline. */
    @Test
    final void timeoutNeverYieldsPartialCluster() {
        Map<String, String> settings = new HashMap<>(prepareCluster(members()));
        Duration wait = Duration.ZERO;
        for (Definition definition : readSettings(settings).settings()) {
            if (!definition
                    .key()
                    .matches("(?!dial|connect|request|keepalive).*(timeout|deadline|wait).*")) {
                continue;
            }
            for (long millis : new long[] {100, 1000, 5000}) {
                Map<String, String> shortened = new HashMap<>(settings);
                shortened.put(definition.key(), millis + "ms");
                if (readSettings(shortened).messages().toString().contains("no-such-setting")) {
                    settings = shortened;
                    wait = wait.plusMillis(millis).plusSeconds(1);
                    break;
                }
            }
        }
        assumeTrue(wait.isPositive(), "the plugin has no timeout setting");
        assertFailsSafely(settings, wait);
    }

    /** Lets the plugin read its settings, but adds an unknown one so that it goes no further. */
    private CapturedOutput readSettings(Map<String, String> settings) {
        Map<String, String> rejected = new HashMap<>(settings);
        rejected.put("no-such-setting", "1");
        return CapturedOutput.capture(provider(), env("a", members(), rejected));
    }

    @Test
    final void outageNeverYieldsPartialCluster() throws Exception {
        Map<String, String> settings = prepareCluster(members());
        assumeTrue(startOutage(), "outages were not checked; override startOutage()");
        assertFailsSafely(settings, Duration.ofSeconds(5));
    }

    /** Runs one member alone, interrupts it after a wait, and checks its result and its output. */
    private void assertFailsSafely(Map<String, String> settings, Duration wait) {
        TestDiscoveryEnv env = env("a", members(), settings);
        CapturedOutput output =
                CapturedOutput.capture(
                        env,
                        () -> {
                            Attempt attempt = start(env);
                            assertDoesNotThrow(() -> attempt.thread.join(wait));
                            attempt.thread.interrupt();
                            assertComplete("a", members(), attempt.await());
                        });
        for (Definition definition : output.settings()) {
            if (definition.isSecret()) output.assertDoesNotContain(settings.get(definition.key()));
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
     * Checks both valid and invalid secrets. The JDK's loggers and the standard streams are
     * inspected.
     */
    @Test
    final void secretsDoNotLeakIntoErrorsOrLogs() {
        Map<String, String> settings = new HashMap<>(prepareCluster(SINGLE_MEMBER));
        CapturedOutput firstOutput =
                CapturedOutput.capture(provider(), env("one", SINGLE_MEMBER, settings));
        for (Definition definition : firstOutput.settings()) {
            boolean looksSecret = definition.key().matches(".*(password|passphrase|secret).*");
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
