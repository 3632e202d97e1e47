package io.quorate.spi.discovery.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.util.Objects.requireNonNull;

import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.plugin.Settings.Definition;

import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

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
        Map<String, List<String>> members = new TreeMap<>();
        members.put("a", List.of("http://10.0.0.1:2380"));
        members.put("b", List.of("http://10.0.0.2:2380", "http://10.1.0.2:2380"));
        members.put("c", List.of("https://c.example.com:2380"));
        return members;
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
        assertEquals(firstResults, discoverAll(members(), settings));
    }

    /**
     * The first member must either block or already know the others. It must not form a cluster
     * alone.
     */
    @Test
    final void earlyMemberNeverGetsPartialCluster() throws Exception {
        Map<String, String> settings = prepareCluster(members());
        CompletableFuture<InitialCluster> earlyResult = discoverAsync("a", settings);
        try {
            assertComplete(
                    "a", members(), earlyResult.get(SHORT_WAIT.toMillis(), TimeUnit.MILLISECONDS));
        } catch (TimeoutException expected) {
            // Blocked or slow. The result is verified below.
        }
        Map<String, InitialCluster> results = discoverAll(members(), settings);
        assertEquals(results.get("a"), earlyResult.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    }

    @Test
    final void interruptAbortsDiscovery() throws Exception {
        Map<String, String> settings = prepareCluster(members());
        AtomicReference<Throwable> unexpectedFailure = new AtomicReference<>();
        Thread thread =
                Thread.ofPlatform()
                        .daemon()
                        .unstarted(() -> {
                            try {
                                provider().discover(env("a", members(), settings));
                            } catch (DiscoveryException expected) {
                                // Expected.
                            } catch (Throwable e) {
                                unexpectedFailure.set(e);
                            }
                        });
        thread.start();
        thread.join(SHORT_WAIT);
        thread.interrupt();
        assertTrue(thread.join(TIMEOUT), "discovery still blocks after an interrupt");
        assertNull(unexpectedFailure.get(), "an interrupt must cause a DiscoveryException");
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
     * Checks both valid and invalid secrets. Only log records that pass through the JDK's loggers
     * are inspected.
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
        Map<String, CompletableFuture<InitialCluster>> futures = new TreeMap<>();
        for (String name : members.keySet()) {
            futures.put(name, discoverAsync(env(name, members, settings)));
        }
        Map<String, InitialCluster> results = new TreeMap<>();
        for (String name : futures.keySet()) {
            InitialCluster result = futures.get(name).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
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

    private CompletableFuture<InitialCluster> discoverAsync(
            String name, Map<String, String> settings) {
        return discoverAsync(env(name, members(), settings));
    }

    private CompletableFuture<InitialCluster> discoverAsync(TestDiscoveryEnv env) {
        return CompletableFuture.supplyAsync(
                () -> provider().discover(env),
                task -> Thread.ofPlatform().daemon().name("discover-" + env.name()).start(task));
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
