package io.quorate.discovery.auto;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.MembershipSource;
import io.quorate.spi.discovery.tck.MembershipSourceContract;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Tests the plugin with a DNS name that has the addresses of all members. */
class DnsSourceTest extends MembershipSourceContract {
    private static final String HOST = "etcd.example.com";

    @TempDir Path directory;
    private List<String> answer = List.of();

    @Override
    protected DiscoveryProvider provider() {
        return new AutoDiscoveryProvider(host -> {
            if (answer.isEmpty() || !host.equals(HOST)) throw new UnknownHostException(host);
            return answer.stream().map(InetAddress::ofLiteral).toList();
        });
    }

    @Override
    protected Map<String, String> settings() {
        return Map.of(
                "peer-url",
                "http://" + HOST + ":2380",
                "file",
                directory.resolve("desired").toString());
    }

    @Override
    protected void setDesiredSize(int size) throws IOException {
        Files.writeString(directory.resolve("desired"), "size=" + size);
        answer = IntStream.rangeClosed(1, size).mapToObj(i -> "10.0.0." + i).toList();
    }

    @Override
    protected void makeUnavailable() {
        answer = List.of();
    }

    @Test
    void orderDuplicatesAndIpv6OfDualStackHostsAreIgnored() throws IOException {
        MembershipSource source = open(2, "192.0.2.2", "2001:db8::1", "192.0.2.1", "192.0.2.2");

        assertEquals(
                List.of("http://192.0.2.1:2380", "http://192.0.2.2:2380"),
                source.desired().peerUrls());
    }

    @Test
    void ipv6IsUsedIfThereIsNoIpv4() throws IOException {
        assertEquals(
                List.of("http://[2001:db8:0:0:0:0:0:1]:2380"),
                open(1, "2001:db8::1").desired().peerUrls());
    }

    @Test
    void answerMustHaveExactlyTheDesiredSize() throws IOException {
        assertFails(
                "the desired size is 3, but etcd.example.com has 2 addresses",
                open(3, "192.0.2.1", "192.0.2.2")::desired);
        assertFails(
                "the desired size is 1, but etcd.example.com has 2 addresses",
                open(1, "192.0.2.1", "192.0.2.2")::desired);
    }

    @Test
    void unknownNameIsReported() throws IOException {
        assertFails("cannot resolve etcd.example.com", open(3)::desired);
        assertFails("cannot resolve etcd.example.com", open(3)::localPeerUrl);
    }

    @Test
    void advertisedAddressIsPreferredToThatOfAnInterface() throws IOException {
        assertEquals("http://127.0.0.1:2380", open(3, "192.0.2.1", "127.0.0.1").localPeerUrl());
        assertEquals("http://10.0.0.1:2380", open(3, "10.0.0.1", "127.0.0.1").localPeerUrl());
    }

    @Test
    void hostThatIsNotInTheAnswerIsReported() throws IOException {
        assertFails(
                "0 of the addresses of etcd.example.com belong to this host",
                open(1, "203.0.113.77")::localPeerUrl);
    }

    /** Opens the source of the member that advertises 10.0.0.1. */
    private MembershipSource open(int size, String... addresses) throws IOException {
        setDesiredSize(size);
        answer = List.of(addresses);
        return provider().openMembershipSource(member(0, settings())).orElseThrow();
    }

    private static void assertFails(String error, Executable call) {
        String message = assertThrows(DiscoveryException.class, call).getMessage();
        assertTrue(message.contains(error), message);
    }
}
