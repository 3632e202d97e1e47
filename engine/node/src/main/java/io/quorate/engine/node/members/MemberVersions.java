package io.quorate.engine.node.members;

import io.quorate.api.text.JsonReader;
import io.quorate.engine.node.Version;
import io.quorate.engine.state.Member;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Asks the other members which release they are. Any thread. */
public final class MemberVersions {
    private static final Pattern RELEASE = Pattern.compile("(\\d{1,4}\\.\\d{1,4})\\..*");

    private final long memberId;
    private final Supplier<List<Member>> members;
    private final PeerRequests requests;

    /**
     * @param memberId of this member, which is not asked
     */
    public MemberVersions(long memberId, Supplier<List<Member>> members, PeerRequests requests) {
        this.memberId = memberId;
        this.members = members;
        this.requests = requests;
    }

    /** The cluster version that all speak; empty while one does not answer. It blocks. */
    public Optional<String> lowest() {
        String lowest = Version.CLUSTER;
        for (Member member : members.get()) {
            if (member.id() == memberId) continue;
            Optional<String> its =
                    member.peerUrls().stream().flatMap(url -> at(url).stream()).findFirst();
            if (its.isEmpty()) return its;
            if (Version.isBelow(its.get(), lowest)) lowest = its.get();
        }
        return Optional.of(lowest);
    }

    private Optional<String> at(String url) {
        try {
            String page =
                    new String(
                            requests.send(url, requests.request("GET", "/version")),
                            StandardCharsets.UTF_8);
            return parse(page);
        } catch (IOException | IllegalArgumentException unanswered) {
            return Optional.empty();
        }
    }

    /**
     * Returns the cluster version for the release in a response to {@code GET /version}, if any.
     *
     * @throws IllegalArgumentException if the response is not JSON
     */
    static Optional<String> parse(String page) {
        if (!(JsonReader.parse(page) instanceof Map<?, ?> fields)) return Optional.empty();
        Matcher release = RELEASE.matcher(String.valueOf(fields.get("etcdserver")));
        return release.matches() ? Optional.of(release.group(1) + ".0") : Optional.empty();
    }
}
