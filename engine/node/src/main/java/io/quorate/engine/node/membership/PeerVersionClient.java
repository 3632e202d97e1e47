package io.quorate.engine.node.membership;

import io.quorate.api.common.JsonReader;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.peer.PeerHttpClient;
import io.quorate.engine.state.model.Member;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Queries the server versions of the other members. Thread-safe. */
public final class PeerVersionClient {
    private static final Pattern RELEASE_PATTERN = Pattern.compile("(\\d{1,4}\\.\\d{1,4})\\..*");

    private final long memberId;
    private final Supplier<List<Member>> members;
    private final PeerHttpClient client;

    /**
     * Creates a client.
     *
     * @param memberId the ID of this member, which is not queried
     */
    public PeerVersionClient(long memberId, Supplier<List<Member>> members, PeerHttpClient client) {
        this.memberId = memberId;
        this.members = members;
        this.client = client;
    }

    /**
     * Returns the highest cluster version that all members support, or empty if any member does not
     * respond. Blocks.
     */
    public Optional<String> fetchLowestVersion() {
        String lowestVersion = ServerVersion.CLUSTER;
        for (Member member : members.get()) {
            if (member.id() == memberId) continue;
            Optional<String> version =
                    member.peerUrls().stream()
                            .flatMap(url -> fetchVersion(url).stream())
                            .findFirst();
            if (version.isEmpty()) return version;
            if (ServerVersion.isOlder(version.get(), lowestVersion)) lowestVersion = version.get();
        }
        return Optional.of(lowestVersion);
    }

    private Optional<String> fetchVersion(String url) {
        try {
            String body =
                    new String(
                            client.send(url, client.request("GET", "/version")),
                            StandardCharsets.UTF_8);
            return parseClusterVersion(body);
        } catch (IOException | IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns the cluster version for the release in a response to {@code GET /version}, if any.
     *
     * @throws IllegalArgumentException if the response is not JSON
     */
    static Optional<String> parseClusterVersion(String body) {
        if (!(JsonReader.parse(body) instanceof Map<?, ?> fields)) return Optional.empty();
        Matcher release = RELEASE_PATTERN.matcher(String.valueOf(fields.get("etcdserver")));
        return release.matches() ? Optional.of(release.group(1) + ".0") : Optional.empty();
    }
}
