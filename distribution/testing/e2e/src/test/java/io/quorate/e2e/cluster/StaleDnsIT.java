package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** Tests a rolling restart while the members' DNS caches hold old addresses of their peers. */
@Tag("ci")
final class StaleDnsIT {
    @RegisterExtension final Members members = Members.perTest();

    private final Cluster cluster = new Cluster(members, Binaries.quorate());
    private List<Member> all;
    private Path hostsDirectory;

    @Test
    void restartedMemberIsReadyOnlyIfTheLeaderCanBeStoppedNext() throws IOException {
        startCluster();
        Member leader = cluster.awaitLeader();
        List<Member> followers = all.stream().filter(member -> member != leader).toList();
        Member restarted = followers.getFirst();
        Member other = followers.getLast();
        String otherId = cluster.etcdctlAt(other, "endpoint", "status").stdout().split(", ")[1];

        // Neither follower can dial the other.
        restarted.stop();
        writeHosts(other, List.of(restarted));
        writeHosts(restarted, List.of(other));
        restarted.start();
        cluster.await(() -> readiness(restarted).contains("[+]linearizable_read ok"));
        String report = readiness(restarted);
        assertTrue(report.contains("not connected to running voters " + otherId), report);

        // One direction is enough.
        writeHosts(restarted, List.of());
        cluster.await(() -> isReady(restarted));
        leader.stop();
        cluster.excludeMember(leader.name());
        cluster.awaitLeader();
        cluster.putAt(other, "key", "value");
        assertEquals("value", cluster.get(restarted, "key"));

        // A voter that is down does not keep a restarted member unready.
        restarted.stop();
        restarted.start();
        cluster.await(() -> isReady(restarted) && isReady(other));
    }

    private void startCluster() throws IOException {
        hostsDirectory = members.newDirectory("dns");
        List<String> names = List.of("a", "b", "c");
        names.forEach(cluster::withMember);
        all = names.stream().map(cluster::member).toList();
        String initialCluster =
                all.stream()
                        .map(member -> member.name() + "=" + peerUrl(member))
                        .collect(Collectors.joining(","));
        var ready = all.stream().map(Member::whenReady).toList();
        for (Member member : all) {
            writeHosts(member, List.of());
            member.withEnv("QUORATE_JAVA_OPTS", "-Djdk.net.hosts.file=" + hostsFile(member))
                    .addFlags("--name", member.name(), "--initial-cluster", initialCluster)
                    .addFlags("--initial-advertise-peer-urls", peerUrl(member))
                    .launch();
        }
        for (int i = 0; i < all.size(); i++) all.get(i).await(ready.get(i));
    }

    private static String peerUrl(Member member) {
        return "http://" + member.name() + ".test:" + member.peerPort();
    }

    private Path hostsFile(Member member) {
        return hostsDirectory.resolve(member.name());
    }

    /** Makes a member resolve the given peers to an address at which nothing listens. */
    private void writeHosts(Member member, List<Member> stalePeers) throws IOException {
        StringBuilder hosts = new StringBuilder("127.0.0.1 localhost\n");
        for (Member peer : all) {
            String address = stalePeers.contains(peer) ? "127.0.0.2" : "127.0.0.1";
            hosts.append(address).append(' ').append(peer.name()).append(".test\n");
        }
        Files.writeString(hostsFile(member), hosts);
    }

    private static boolean isReady(Member member) {
        return readiness(member).endsWith("\nok\n");
    }

    private static String readiness(Member member) {
        URI uri = URI.create("http://" + member.endpoint() + "/readyz?verbose");
        try (HttpClient client = HttpClient.newHttpClient()) {
            return client.send(
                            HttpRequest.newBuilder(uri).build(),
                            HttpResponse.BodyHandlers.ofString())
                    .body();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
