package io.quorate.engine.node.automation;

import io.quorate.engine.node.automation.PeerStatus.Running;
import io.quorate.engine.node.automation.PeerStatus.Waiting;

import java.util.List;
import java.util.Map;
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

    /** Returns the candidates among the URLs, in their order. */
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
}
