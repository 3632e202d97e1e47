package io.quorate.engine.state.model;

import java.util.List;

/**
 * A member of the cluster.
 *
 * @param id the unsigned member ID
 * @param name empty until the member has started
 * @param peerUrls the URLs at which other members reach it
 * @param clientUrls the URLs at which clients reach it; empty until the member has started
 * @param learner whether it is a non-voting member
 */
public record Member(
        long id, String name, List<String> peerUrls, List<String> clientUrls, boolean learner) {
    /** The total length of the name and the client URLs, with one separator for each URL. */
    public static final int MAX_ATTRIBUTES_CHARS = 16 << 10;

    public Member {
        peerUrls = List.copyOf(peerUrls);
        clientUrls = List.copyOf(clientUrls);
    }

    /**
     * Returns whether attributes may be proposed. Longer ones that are already stored stay valid.
     */
    public static boolean areValidAttributes(String name, List<String> clientUrls) {
        long urlChars = clientUrls.stream().mapToLong(url -> url.length() + 1L).sum();
        return name.length() + urlChars <= MAX_ATTRIBUTES_CHARS;
    }
}
