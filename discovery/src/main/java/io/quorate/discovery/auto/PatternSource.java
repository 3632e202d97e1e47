package io.quorate.discovery.auto;

import io.quorate.api.common.MemberUrl;
import io.quorate.spi.discovery.DesiredMembership;
import io.quorate.spi.discovery.MembershipSource;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Numbers the members from 0, as a StatefulSet does. A member's ordinal is the number at the end of
 * its name, and the lowest ordinals are desired.
 */
final class PatternSource implements MembershipSource {
    static final String PLACEHOLDER = "{ordinal}";

    private static final Pattern NAME = Pattern.compile("(?:.*\\D)?(\\d{1,4})");

    private final List<String> peerUrls;
    private final String localPeerUrl;
    private final Supplier<DesiredState> state;
    private final ReplicaPattern replicas;

    /** Throws {@link IllegalArgumentException} if the pattern or the name is invalid. */
    PatternSource(
            String pattern, String name, Supplier<DesiredState> state, ReplicaPattern replicas) {
        this.localPeerUrl = urlOf(pattern, ordinalOf(name));
        this.peerUrls =
                IntStream.range(0, DesiredState.MAX_SIZE).mapToObj(i -> urlOf(pattern, i)).toList();
        this.state = state;
        this.replicas = replicas;
    }

    static int ordinalOf(String name) {
        Matcher ordinal = NAME.matcher(name);
        if (!ordinal.matches()) {
            throw new IllegalArgumentException(
                    "discovery auto: the member's name \"%s\" does not end with its ordinal; set --name or the host name to one such as \"etcd-0\""
                            .formatted(name));
        }
        return Integer.parseInt(ordinal.group(1));
    }

    static boolean isPattern(String text) {
        return text.contains(PLACEHOLDER)
                && tryParsePeerUrl(text.replace(PLACEHOLDER, "0")).isPresent();
    }

    private static Optional<MemberUrl> tryParsePeerUrl(String text) {
        return MemberUrl.tryParse(text).filter(url -> !url.isUnixSocket() && !url.host().isEmpty());
    }

    static String urlOf(String pattern, int ordinal) {
        return parsePeerUrl(pattern.replace(PLACEHOLDER, Integer.toString(ordinal))).text();
    }

    /** Parses a URL from the setting {@code peer-url}. */
    static MemberUrl parsePeerUrl(String text) {
        return tryParsePeerUrl(text)
                .orElseThrow(() ->
                        new IllegalArgumentException(
                                "discovery auto: peer-url \"%s\" is invalid; set --discovery-setting auto.peer-url to a pattern such as https://etcd-%s.example.com:2380, or to a URL whose host name has the addresses of all members"
                                        .formatted(text, PLACEHOLDER)));
    }

    @Override
    public String localPeerUrl() {
        return localPeerUrl;
    }

    @Override
    public String localReplicaUrl() {
        return replicas.localUrl();
    }

    @Override
    public DesiredMembership desired() {
        return state.get().with(peerUrls, replicas.urls());
    }
}
