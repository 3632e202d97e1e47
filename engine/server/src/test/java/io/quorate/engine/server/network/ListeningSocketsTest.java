package io.quorate.engine.server.network;

import static io.quorate.engine.server.LiveMember.httpGet;
import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_HTTP_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.ObservabilitySettings.LISTEN_METRICS_URLS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.MemberUrl;
import io.quorate.engine.server.FreePorts;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.TestConfigs;
import io.quorate.engine.server.config.ServerConfig;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that a member opens no port that the operator has not configured, and therefore would not
 * secure.
 */
final class ListeningSocketsTest {
    private static final String TCP_LISTEN_STATE = "0A";

    @TempDir Path directory;

    @Test
    @EnabledOnOs(OS.LINUX)
    void memberListensOnlyOnConfiguredPorts() throws Exception {
        List<MemberUrl> urls = Stream.generate(ListeningSocketsTest::freeUrl).limit(4).toList();
        Set<Integer> portsBeforeStart = listeningPorts();
        ServerConfig config =
                TestConfigs.singleMember(directory, "memory")
                        .with(LISTEN_PEER_URLS, urls.get(0))
                        .with(LISTEN_CLIENT_URLS, urls.get(1))
                        .with(LISTEN_CLIENT_HTTP_URLS, urls.get(2))
                        .with(LISTEN_METRICS_URLS, urls.get(3))
                        .with(INITIAL_ADVERTISE_PEER_URLS, urls.get(0))
                        .with(ADVERTISE_CLIENT_URLS, urls.get(1));
        try (var _ = new LiveMember(config)) {
            String membersJson = httpGet(urls.get(0), "/members");
            assertTrue(membersJson.contains("\"name\":\"a\""), membersJson);
            Set<Integer> openedPorts = listeningPorts();
            openedPorts.removeAll(portsBeforeStart);
            assertEquals(
                    urls.stream()
                            .map(MemberUrl::port)
                            .collect(Collectors.toCollection(TreeSet::new)),
                    openedPorts);
        }
    }

    private static MemberUrl freeUrl() {
        try {
            return MemberUrl.parse("http://127.0.0.1:" + FreePorts.next());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the TCP ports on which this process listens, according to the kernel. */
    private static Set<Integer> listeningPorts() throws IOException {
        Set<String> ownInodes = socketInodes();
        Set<Integer> ports = new TreeSet<>();
        for (String table : List.of("tcp", "tcp6")) {
            for (String line : Files.readAllLines(Path.of("/proc/self/net", table))) {
                String[] fields = line.strip().split("\\s+");
                if (!fields[3].equals(TCP_LISTEN_STATE) || !ownInodes.contains(fields[9])) continue;
                ports.add(Integer.parseInt(fields[1].substring(fields[1].indexOf(':') + 1), 16));
            }
        }
        return ports;
    }

    /** Returns the inodes of this process's open sockets. */
    private static Set<String> socketInodes() throws IOException {
        Set<String> inodes = new TreeSet<>();
        try (Stream<Path> files = Files.list(Path.of("/proc/self/fd"))) {
            for (Path file : files.toList()) {
                try {
                    String target = Files.readSymbolicLink(file).toString();
                    if (target.startsWith("socket:[")) {
                        inodes.add(target.substring(8, target.length() - 1));
                    }
                } catch (NoSuchFileException e) {
                    // The descriptor was closed after the listing.
                }
            }
        }
        return inodes;
    }
}
