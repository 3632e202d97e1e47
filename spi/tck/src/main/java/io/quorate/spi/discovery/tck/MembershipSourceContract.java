package io.quorate.spi.discovery.tck;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.discovery.DesiredMembership;
import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.MembershipSource;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The TCK for a discovery plugin that opens a {@link MembershipSource}. A plugin's test class
 * extends this class. The tests use up to three members.
 */
@Timeout(120)
public abstract class MembershipSourceContract {
    /** Returns the plugin under test. */
    protected abstract DiscoveryProvider provider();

    /** Returns the plugin settings that every member is started with. */
    protected abstract Map<String, String> settings();

    /** Makes the members from 0 to {@code size - 1} desired, and returns once that can be read. */
    protected abstract void setDesiredSize(int size) throws Exception;

    /** Makes the desired membership unreadable until the next {@link #setDesiredSize}. */
    protected abstract void makeUnavailable() throws Exception;

    /**
     * Describes a member to the plugin. By default, member 0 is {@code member-0} at {@code
     * http://10.0.0.1:2380}, and so on.
     */
    protected DiscoveryEnv member(int ordinal, Map<String, String> settings) {
        String url = "http://10.0.0." + (ordinal + 1) + ":2380";
        return TestDiscoveryEnv.of("member-" + ordinal, List.of(url), provider(), settings);
    }

    private MembershipSource open(int ordinal) {
        return provider().openMembershipSource(member(ordinal, settings())).orElseThrow();
    }

    /** An older server would call {@link DiscoveryProvider#discover} instead of refusing it. */
    @Test
    final void providerRequiresSpiWithMembershipSources() {
        assertEquals(DiscoveryProvider.SPI_MAJOR, provider().spiMajor());
        assertTrue(provider().spiMinor() >= 1, "spiMinor() must return SPI_MINOR");
    }

    @Test
    final void allMembersReadSameMembership() throws Exception {
        setDesiredSize(3);
        assertEquals(open(0).desired(), open(1).desired());
        assertEquals(open(0).desired(), open(2).desired());
    }

    @Test
    final void eachMemberHasOneOfTheDesiredUrls() throws Exception {
        setDesiredSize(3);
        assertEquals(
                open(0).desired().desiredUrls().stream().sorted().toList(),
                IntStream.range(0, 3).mapToObj(i -> open(i).localPeerUrl()).sorted().toList());
    }

    @Test
    final void sizeChangesWithoutRestart() throws Exception {
        setDesiredSize(3);
        MembershipSource source = open(0);
        List<String> all = source.desired().desiredUrls();
        setDesiredSize(1);
        assertEquals(List.of(source.localPeerUrl()), source.desired().desiredUrls());
        setDesiredSize(3);
        assertEquals(all, source.desired().desiredUrls());
    }

    /** A guess could remove members, and any other exception would stop the server. */
    @Test
    final void outageIsReportedUntilItEnds() throws Exception {
        setDesiredSize(3);
        MembershipSource source = open(0);
        DesiredMembership before = source.desired();
        makeUnavailable();
        for (int i = 0; i < 10; i++) assertThrows(DiscoveryException.class, source::desired);
        setDesiredSize(3);
        assertEquals(before, source.desired());
    }

    @Test
    final void sourceOpensDuringOutage() throws Exception {
        setDesiredSize(3);
        makeUnavailable();
        MembershipSource source = assertDoesNotThrow(() -> open(0));
        assertThrows(DiscoveryException.class, source::desired);
        setDesiredSize(3);
        assertEquals(3, source.desired().size());
    }

    @Test
    final void unknownSettingIsRejected() throws Exception {
        setDesiredSize(3);
        Map<String, String> settings = new HashMap<>(settings());
        settings.put("no-such-setting", "x");
        DiscoveryEnv env = member(0, settings);
        assertThrows(IllegalArgumentException.class, () -> provider().openMembershipSource(env));
    }

    @Test
    final void restartedMemberAgreesWithRunningMember() throws Exception {
        setDesiredSize(1);
        MembershipSource running = open(0);
        for (int size : new int[] {1, 3, 2, 3}) {
            setDesiredSize(size);
            assertEquals(size, running.desired().size());
            assertEquals(running.desired().desiredUrls(), open(2).desired().desiredUrls());
            assertEquals(running.desired().restore(), open(2).desired().restore());
        }
    }

    @Test
    final void localUrlIsNeverGuessed() throws Exception {
        setDesiredSize(3);
        String url = open(2).localPeerUrl();
        setDesiredSize(1);
        assertSameOrUnknown(url, open(2));
        makeUnavailable();
        assertSameOrUnknown(url, open(2));
    }

    private static void assertSameOrUnknown(String url, MembershipSource source) {
        try {
            assertEquals(url, source.localPeerUrl());
        } catch (DiscoveryException notKnownYet) {
            // The server asks again.
        }
    }

    @Test
    final void replicaUrlIsListedOrUnsupported() throws Exception {
        setDesiredSize(3);
        MembershipSource source = open(0);
        DesiredMembership desired = source.desired();
        try {
            String url = source.localReplicaUrl();
            assertFalse(desired.peerUrls().contains(url), "a replica must not have a voter's URL");
            assertTrue(desired.replicas() == 0 || desired.replicaUrls().contains(url), url);
        } catch (IllegalArgumentException | DiscoveryException e) {
            // Not configured for replicas, or this member is not one.
        }
    }
}
