package io.quorate.engine.node.membership;

import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.state.model.Member;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Queries the server versions of the other members. Thread-safe. */
public final class PeerVersionClient {
    private static final Pattern RELEASE_PATTERN = Pattern.compile("(\\d{1,4}\\.\\d{1,4})\\..*");

    private final long memberId;
    private final Supplier<List<Member>> members;
    private final PeerClient client;

    /**
     * Creates a client.
     *
     * @param memberId the ID of this member, which is not queried
     */
    public PeerVersionClient(long memberId, Supplier<List<Member>> members, PeerClient client) {
        this.memberId = memberId;
        this.members = members;
        this.client = client;
    }

    /**
     * Returns the highest cluster version that all members support, or empty if any member does not
     * respond.
     */
    public CompletableFuture<Optional<String>> fetchLowestVersion() {
        var lowest = CompletableFuture.completedFuture(Optional.of(ServerVersion.CLUSTER));
        for (Member member : members.get()) {
            if (member.id() == memberId) continue;
            CompletableFuture<Optional<String>> version =
                    client.version(member)
                            .thenApply(PeerVersionClient::clusterVersionOf)
                            .exceptionally(_ -> Optional.empty());
            lowest = lowest.thenCombine(version, PeerVersionClient::lower);
        }
        return lowest;
    }

    private static Optional<String> lower(Optional<String> first, Optional<String> second) {
        if (first.isEmpty() || second.isEmpty()) return Optional.empty();
        return ServerVersion.isOlder(first.get(), second.get()) ? first : second;
    }

    private static Optional<String> clusterVersionOf(String release) {
        Matcher matcher = RELEASE_PATTERN.matcher(release);
        return matcher.matches() ? Optional.of(matcher.group(1) + ".0") : Optional.empty();
    }
}
