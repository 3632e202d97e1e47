package io.quorate.e2e.framework;

import io.quorate.testing.Link;
import io.quorate.testing.TcpProxy;
import io.quorate.testing.TcpProxy.Route;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * A {@link TcpProxy} in front of each member's peer port, with a {@link Link} for each ordered pair
 * of members. Data sent into a partitioned link is delivered when the link heals, as in a real
 * network, so members receive stale messages. Thread-safe.
 *
 * <p>The source member of a connection is identified through Linux's {@code /proc}.
 */
public final class PeerNetwork implements AutoCloseable {
    private record Direction(Member from, Member to) {}

    private final Map<Member, TcpProxy> proxies = new ConcurrentHashMap<>();
    private final Map<Direction, Link> links = new ConcurrentHashMap<>();

    /** Starts a proxy, which the member advertises. Call it before the peer URL is used. */
    public void add(Member member) {
        var proxy =
                new TcpProxy(
                        Member.freePort(),
                        member.peerPort(),
                        socket ->
                                findSourceMember(socket)
                                        .map(from ->
                                                new Route(link(from, member), link(member, from))));
        proxies.put(member.withAdvertisedPeerPort(proxy.port()), proxy);
    }

    /** Returns the proxy that accepts the connections of a member's peers. */
    public TcpProxy proxy(Member member) {
        return proxies.get(member);
    }

    /** Returns the link that carries all data from one member to another. */
    public Link link(Member from, Member to) {
        return links.computeIfAbsent(new Direction(from, to), _ -> new Link());
    }

    /** Blocks traffic between two members in both directions until {@link #heal}. */
    public void partition(Member first, Member second) {
        link(first, second).block();
        link(second, first).block();
    }

    /** Cuts a member off from all its peers until {@link #heal}. Its clients still reach it. */
    public void isolate(Member member) {
        proxies.keySet().forEach(peer -> partition(member, peer));
    }

    /** Ends all partitions. */
    public void heal() {
        links.values().forEach(Link::heal);
    }

    /**
     * Gives the three links between three members one-way delays of 1 to 2, 6 to 9 and 24 to 30 ms,
     * in random order. A round trip on one link is thus shorter than one way on any slower link.
     *
     * @return a description of the delays
     */
    public String delayLinks(long seed) {
        if (proxies.size() != 3) throw new IllegalStateException("there must be three members");
        Random random = new Random(seed);
        List<Member> members = new ArrayList<>(proxies.keySet());
        members.sort(Comparator.comparing(Member::name));
        Collections.shuffle(members, random);
        int[] millis = {random.nextInt(1, 3), random.nextInt(6, 10), random.nextInt(24, 31)};
        var description = new StringJoiner(", ");
        for (int i = 0; i < 3; i++) {
            Member first = members.get(i);
            Member second = members.get((i + 1) % 3);
            link(first, second).delay(Duration.ofMillis(millis[i]));
            link(second, first).delay(Duration.ofMillis(millis[i]));
            description.add("%s-%s %d ms".formatted(first.name(), second.name(), millis[i]));
        }
        return description.toString();
    }

    /** Returns the other members, in ascending order of their delay from this one. */
    public List<Member> peersByDelay(Member member) {
        return proxies.keySet().stream()
                .filter(peer -> peer != member)
                .sorted(
                        Comparator.comparing((Member peer) -> link(member, peer).delay())
                                .thenComparing(Member::name))
                .toList();
    }

    /** Returns empty if the source process has already exited. */
    private Optional<Member> findSourceMember(Socket acceptedSocket) {
        return findSocketInode(acceptedSocket.getPort(), acceptedSocket.getLocalPort())
                .flatMap(inode ->
                        proxies.keySet().stream()
                                .filter(member ->
                                        member.isAlive() && ownsSocket(member.pid(), inode))
                                .findFirst());
    }

    /** Returns the inode of the socket with these ports, from the source's point of view. */
    private static Optional<String> findSocketInode(int localPort, int remotePort) {
        String localPortSuffix = ":%04X".formatted(localPort);
        String remotePortSuffix = ":%04X".formatted(remotePort);
        for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
            try (Stream<String> lines = Files.lines(Path.of(table))) {
                Optional<String> found =
                        lines.map(line -> line.trim().split("\\s+"))
                                .filter(columns -> columns[1].endsWith(localPortSuffix))
                                .filter(columns -> columns[2].endsWith(remotePortSuffix))
                                .map(columns -> columns[9])
                                .findFirst();
                if (found.isPresent()) {
                    return found;
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return Optional.empty();
    }

    private static boolean ownsSocket(long pid, String inode) {
        String linkTarget = "socket:[" + inode + "]";
        Path directory = Path.of("/proc", Long.toString(pid), "fd");
        try (Stream<Path> files = Files.list(directory)) {
            return files.anyMatch(file -> {
                try {
                    return Files.readSymbolicLink(file).toString().equals(linkTarget);
                } catch (IOException closedMeanwhile) {
                    return false;
                }
            });
        } catch (IOException | UncheckedIOException processExited) {
            return false;
        }
    }

    @Override
    public void close() {
        proxies.values().forEach(TcpProxy::close);
    }
}
