package io.quorate.engine.server.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.spi.discovery.InitialCluster;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

class InitialMembershipTest {
    @Test
    @Tag("FL-33")
    void memberMayHaveSeveralUrls() {
        InitialMembership cluster =
                parse("b", "b=http://10.0.0.2:1,a=http://10.0.0.1:2,a=http://10.0.0.1:1");
        assertEquals(
                Map.of(
                        "a", List.of("http://10.0.0.1:1", "http://10.0.0.1:2"),
                        "b", List.of("http://10.0.0.2:1")),
                cluster.peerUrlsByName());
        cluster.validate(MemberUrl.parseList("http://10.0.0.2:1"));
    }

    @ParameterizedTest
    @Tag("EX-04")
    @Tag("EX-05")
    @Tag("EX-09")
    @CsvSource(
            delimiter = '|',
            value = {
                "a=http://127.0.0.1:1 | b | http://127.0.0.1:1 | couldn't find local name \"b\" in"
                        + " the initial cluster configuration",
                "a=http://127.0.0.1:1 | a | http://localhost:2 | --initial-cluster has"
                        + " a=http://127.0.0.1:1 but missing from"
                        + " --initial-advertise-peer-urls=http://localhost:2 (resolved urls:"
                        + " \"http://localhost:2\" != \"http://127.0.0.1:1\")",
                "a=http://127.0.0.1:1 | a | http://127.0.0.1:1,http://127.0.0.1:2 |"
                        + " --initial-advertise-peer-urls has http://127.0.0.1:2 but missing from"
                        + " --initial-cluster=a=http://127.0.0.1:1",
                "a=http://127.0.0.1:1,b=http://127.0.0.1:1 | a | http://127.0.0.1:1 | initial"
                        + " cluster a=http://127.0.0.1:1,b=http://127.0.0.1:1 has duplicate url",
            })
    @Tag("SD-06")
    void mismatchedClusterIsRejectedWithEtcdMessage(
            String cluster, String name, String advertisedUrls, String errorMessage) {
        InitialMembership membership = parse(name, cluster);
        List<MemberUrl> urls = MemberUrl.parseList(advertisedUrls);
        assertEquals(
                errorMessage,
                assertThrows(ConfigException.class, () -> membership.validate(urls)).getMessage());
    }

    /** A URL with a host name is equivalent to a URL with that host's IP address. */
    @Test
    @Tag("CS-04")
    @Tag("SD-21")
    void hostNamesAreComparedByResolvedAddress() throws Exception {
        InetAddress localHost = InetAddress.getLocalHost();
        assumeFalse(
                localHost.getHostName().equals("localhost"),
                "this host has no name other than localhost");
        String address = InetAddress.getByName(localHost.getHostName()).getHostAddress();
        String urlWithAddress = "http://" + MemberUrl.hostPort(address, 2380);
        String urlWithHostName = "http://" + localHost.getHostName() + ":2380";
        parse("a", "a=" + urlWithAddress).validate(MemberUrl.parseList(urlWithHostName));
        assertTrue(
                InitialMembership.isSameUrlSet(List.of(urlWithHostName), List.of(urlWithAddress)));
        assertFalse(
                InitialMembership.isSameUrlSet(
                        List.of(urlWithHostName), List.of(urlWithAddress.replace("2380", "2381"))));
    }

    @Test
    @Tag("CS-04")
    void unresolvedNameIsRetriedForThirtySeconds() {
        AtomicLong now = new AtomicLong();
        List<Long> lookupSeconds = new ArrayList<>();
        RetryingResolver resolver =
                new RetryingResolver(
                        name -> {
                            lookupSeconds.add(now.get() / 1_000_000_000);
                            if (name.equals("delayed-host") && lookupSeconds.size() == 4) {
                                return "10.0.0.1";
                            }
                            throw new UnknownHostException(name);
                        },
                        now::get,
                        now::addAndGet);
        assertEquals("10.0.0.1", resolver.resolve("delayed-host"));
        assertEquals(List.of(0L, 1L, 2L, 3L), lookupSeconds);
        lookupSeconds.clear();
        assertEquals("unknown-host", resolver.resolve("unknown-host"));
        assertEquals(31, lookupSeconds.size());
    }

    @Test
    void invalidUrlErrorNamesTheMember() {
        String errorMessage =
                assertThrows(ConfigException.class, () -> parse("a", "a=zzz")).getMessage();
        assertTrue(
                errorMessage.startsWith(
                        "error setting up initial cluster: URL scheme must be http, https, unix, or"
                                + " unixs: zzz"),
                errorMessage);
        assertTrue(errorMessage.contains("member \"a\""), errorMessage);
    }

    private static InitialMembership parse(String name, String initialCluster) {
        return InitialMembership.of(InitialCluster.parse(initialCluster, "t"), name);
    }
}
