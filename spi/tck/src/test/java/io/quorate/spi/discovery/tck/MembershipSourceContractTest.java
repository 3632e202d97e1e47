package io.quorate.spi.discovery.tck;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.discovery.DesiredMembership;
import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.MembershipSource;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Runs the TCK on a correct plugin, and checks that each of its tests detects a defect. */
class MembershipSourceContractTest extends MembershipSourceContract {
    private static final List<String> URLS =
            List.of("http://10.0.0.1:2380", "http://10.0.0.2:2380", "http://10.0.0.3:2380");

    private Defect defect = Defect.NONE;

    /** 0 during an outage. */
    private int desiredSize;

    private enum Defect {
        NONE,
        OLD_SPI,
        ORDER_PER_MEMBER,
        OTHER_SPELLING,
        READS_ONCE,
        GUESSES,
        FAILS_TO_OPEN,
        ONLY_SHRINKS,
        GUESSES_LOCAL_URL,
        REPLICA_IS_VOTER,
        IGNORES_SETTINGS
    }

    @Test
    void eachTestDetectsItsDefect() {
        assertDetects(Defect.OLD_SPI, this::providerRequiresSpiWithMembershipSources);
        assertDetects(Defect.ORDER_PER_MEMBER, this::allMembersReadSameMembership);
        assertDetects(Defect.OTHER_SPELLING, this::eachMemberHasOneOfTheDesiredUrls);
        assertDetects(Defect.READS_ONCE, this::sizeChangesWithoutRestart);
        assertDetects(Defect.GUESSES, this::outageIsReportedUntilItEnds);
        assertDetects(Defect.FAILS_TO_OPEN, this::sourceOpensDuringOutage);
        assertDetects(Defect.IGNORES_SETTINGS, this::unknownSettingIsRejected);
        assertDetects(Defect.ONLY_SHRINKS, this::restartedMemberAgreesWithRunningMember);
        assertDetects(Defect.GUESSES_LOCAL_URL, this::localUrlIsNeverGuessed);
        assertDetects(Defect.REPLICA_IS_VOTER, this::replicaUrlIsListedOrUnsupported);
    }

    private void assertDetects(Defect injected, Executable test) {
        defect = injected;
        assertThrows(AssertionError.class, test, injected::name);
    }

    @Override
    protected Map<String, String> settings() {
        return Map.of();
    }

    @Override
    protected void setDesiredSize(int size) {
        desiredSize = size;
    }

    @Override
    protected void makeUnavailable() {
        desiredSize = 0;
    }

    @Override
    protected DiscoveryProvider provider() {
        return new InMemoryDiscoveryProvider() {
            @Override
            public int spiMinor() {
                return defect == Defect.OLD_SPI ? 0 : SPI_MINOR;
            }

            @Override
            public Optional<MembershipSource> openMembershipSource(DiscoveryEnv env) {
                if (defect != Defect.IGNORES_SETTINGS) env.settings().rejectUnknown();
                var source = new Source(env.peerUrls().getFirst());
                if (defect == Defect.FAILS_TO_OPEN) source.desired();
                return Optional.of(source);
            }
        };
    }

    private final class Source implements MembershipSource {
        private final int initialSize = desiredSize;
        private final String url;

        Source(String url) {
            this.url = url;
        }

        @Override
        public String localReplicaUrl() {
            return defect == Defect.REPLICA_IS_VOTER
                    ? url
                    : MembershipSource.super.localReplicaUrl();
        }

        @Override
        public String localPeerUrl() {
            if (defect == Defect.GUESSES_LOCAL_URL && desiredSize == 0) return URLS.getFirst();
            return defect == Defect.OTHER_SPELLING ? url + "/" : url;
        }

        @Override
        public DesiredMembership desired() {
            int size = defect == Defect.READS_ONCE ? initialSize : desiredSize;
            if (defect == Defect.ONLY_SHRINKS) size = Math.min(size, initialSize);
            if (size == 0 && defect != Defect.GUESSES) throw new DiscoveryException("unavailable");
            boolean reverse = defect == Defect.ORDER_PER_MEMBER && url.equals(URLS.getLast());
            return new DesiredMembership(
                    reverse ? URLS.reversed() : URLS, Math.max(1, size), Optional.empty());
        }
    }
}
