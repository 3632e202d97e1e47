package io.quorate.engine.node.automation;

import io.quorate.engine.node.automation.PeerStatus.Running;
import io.quorate.engine.node.automation.PeerStatus.Waiting;
import io.quorate.engine.state.model.Member;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The statuses of one round by peer URL, including that of this process. */
record Peers(SortedMap<String, PeerStatus> byUrl) {
    static Peers of(Map<String, PeerStatus> others, PeerStatus own) {
        SortedMap<String, PeerStatus> all = new TreeMap<>(others);
        all.put(own.peerUrl(), own);
        return new Peers(all);
    }

    Stream<Running> running() {
        return byUrl.values().stream().filter(Running.class::isInstance).map(Running.class::cast);
    }

    Stream<Waiting> waiting() {
        return byUrl.values().stream().filter(Waiting.class::isInstance).map(Waiting.class::cast);
    }

    /** Returns the pending members among the URLs, in their order. */
    List<Waiting> waitingAt(List<String> urls) {
        return urls.stream()
                .map(byUrl::get)
                .filter(Waiting.class::isInstance)
                .map(Waiting.class::cast)
                .toList();
    }

    /** Returns those of the URLs that have not responded. */
    List<String> silent(List<String> urls) {
        return urls.stream().filter(url -> !byUrl.containsKey(url)).toList();
    }

    /** Returns the one of some members of a cluster that has the most up-to-date log. */
    static Running latest(Running own, List<Running> others) {
        return others.stream()
                .reduce(own, (a, b) -> a.log().lastEntry().isAtLeast(b.log().lastEntry()) ? a : b);
    }

    /** Returns the status of a member, preferably from one of its registered URLs. */
    Optional<Running> statusOf(Member member, long clusterId) {
        return running()
                .filter(peer -> peer.clusterId() == clusterId && peer.memberId() == member.id())
                .max(Comparator.comparing(peer -> member.peerUrls().contains(peer.peerUrl())));
    }
}
