package io.quorate.spi.authentication.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.authentication.AuthenticationProvider;
import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.authentication.Credentials;
import io.quorate.spi.authentication.Decision;
import io.quorate.spi.authentication.Identity;
import io.quorate.spi.plugin.Settings;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Mutation test of the TCK: a correct plugin passes, and each injected defect fails a test. */
class AuthenticatorContractMutationTest {
    private static final String PASSWORD = "correct-horse";

    private static volatile Defect activeDefect = Defect.NONE;

    /** The injected defects, each with the name of the contract test that must detect it. */
    enum Defect {
        NONE(""),
        INVALID_NAME("providerHasValidNameAndSpiVersion"),
        IGNORES_SETTING("validCredentialsAreAcceptedRepeatedly"),
        GRANTS_EXTRA_ROLE("validCredentialsAreAcceptedRepeatedly"),
        CACHES_BY_USER("wrongSecretIsDeniedAfterValidLogin"),
        ACCEPTS_EMPTY_PASSWORD("emptySecretIsDenied"),
        THROWS_FOR_TOKENS("unrelatedCredentialsAreDeniedWithoutException"),
        LEAKS_PASSWORD("rejectionDoesNotContainTheSecret"),
        IS_CONFINED_TO_ONE_THREAD("concurrentCallsGetTheirOwnDecisions"),
        BREAKS_ON_INTERRUPT("interruptedCallDoesNotAffectLaterCalls"),
        CONNECTS_IN_OPEN("unreachableProviderFailsCallsButNotOpen"),
        HIDES_OUTAGE("unreachableProviderFailsCallsButNotOpen");

        final String detectedBy;

        Defect(String detectedBy) {
            this.detectedBy = detectedBy;
        }
    }

    @ParameterizedTest
    @EnumSource
    void contractDetectsExactlyTheDefectivePlugins(Defect defect) {
        var listener = new SummaryGeneratingListener();
        activeDefect = defect;
        try {
            LauncherFactory.create()
                    .execute(
                            LauncherDiscoveryRequestBuilder.request()
                                    .selectors(DiscoverySelectors.selectClass(Subject.class))
                                    .build(),
                            listener);
        } finally {
            activeDefect = Defect.NONE;
        }
        List<String> failed =
                listener.getSummary().getFailures().stream()
                        .map(failure -> failure.getTestIdentifier().getDisplayName())
                        .toList();

        if (defect == Defect.NONE) {
            assertEquals(List.of(), failed);
            assertTrue(listener.getSummary().getTestsSucceededCount() > 0);
        } else {
            assertTrue(failed.contains(defect.detectedBy + "()"), failed::toString);
        }
    }

    static final class Subject extends AuthenticatorContract {
        @Override
        protected AuthenticationProvider provider() {
            return new Provider(activeDefect);
        }

        @Override
        protected Map<String, String> settings() {
            return Map.of("reachable", "true");
        }

        @Override
        protected Optional<Map<String, String>> settingsOfUnreachableProvider() {
            return Optional.of(Map.of("reachable", "false"));
        }

        @Override
        protected Credentials validCredentials() {
            return new Credentials.Password("alice", PASSWORD);
        }

        @Override
        protected String expectedUser() {
            return "alice";
        }

        @Override
        protected Set<String> expectedRoles() {
            return Set.of("app");
        }
    }

    private record Provider(Defect defect) implements AuthenticationProvider {
        @Override
        public String name() {
            return defect == Defect.INVALID_NAME ? "a:b" : "test";
        }

        @Override
        public String description() {
            return "knows one user";
        }

        @Override
        public int spiMajor() {
            return SPI_MAJOR;
        }

        @Override
        public Authenticator open(Settings settings) {
            boolean reachable =
                    defect == Defect.IGNORES_SETTING || settings.getBoolean("reachable", true);
            if (!reachable && defect == Defect.CONNECTS_IN_OPEN) {
                throw new IllegalStateException("connection refused");
            }
            return new OneUser(defect, reachable);
        }
    }

    private static final class OneUser implements Authenticator {
        private final Defect defect;
        private final boolean reachable;
        private final Thread owner = Thread.currentThread();
        private volatile boolean loggedIn;
        private volatile boolean broken;

        OneUser(Defect defect, boolean reachable) {
            this.defect = defect;
            this.reachable = reachable;
        }

        @Override
        public Decision authenticate(Credentials credentials) throws IOException {
            Thread thread = Thread.currentThread();
            if ((defect == Defect.BREAKS_ON_INTERRUPT && thread.isInterrupted())
                    || (defect == Defect.IS_CONFINED_TO_ONE_THREAD && !thread.equals(owner))) {
                broken = true;
            }
            if (!reachable && defect == Defect.HIDES_OUTAGE) return new Decision.Abstain();
            if (!reachable || broken) throw new IOException("not connected");
            if (!(credentials instanceof Credentials.Password(String user, String password))) {
                if (defect == Defect.THROWS_FOR_TOKENS) throw new UnsupportedOperationException();
                return new Decision.Abstain();
            }
            if (!user.equals("alice")) return new Decision.Abstain();
            if (!password.equals(PASSWORD)
                    && !(defect == Defect.CACHES_BY_USER && loggedIn)
                    && !(defect == Defect.ACCEPTS_EMPTY_PASSWORD && password.isEmpty())) {
                return new Decision.Reject(defect == Defect.LEAKS_PASSWORD ? password : "wrong");
            }
            loggedIn = true;
            Set<String> roles =
                    defect == Defect.GRANTS_EXTRA_ROLE ? Set.of("app", "root") : Set.of("app");
            return new Decision.Accept(new Identity(user, roles));
        }
    }
}
