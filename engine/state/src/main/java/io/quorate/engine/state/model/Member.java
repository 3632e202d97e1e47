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
    public Member {
        peerUrls = List.copyOf(peerUrls);
        clientUrls = List.copyOf(clientUrls);
    }
}
