package io.quorate.spi.discovery;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The initial membership of a new cluster. Immutable.
 *
 * @param peerUrls the peer URLs by member name. Each list is sorted and deduplicated, but the URLs
 *     are not normalized or validated; the server validates them
 * @param token the cluster token, which distinguishes this cluster from others with the same
 *     members
 * @param localName the key of the local member in {@code peerUrls}, for a discovery mechanism that
 *     knows only addresses and generates the names; empty if the keys are the members' configured
 *     names
 */
public record InitialCluster(
        SortedMap<String, List<String>> peerUrls, String token, String localName) {
    public InitialCluster {
        TreeMap<String, List<String>> sorted = new TreeMap<>();
        peerUrls.forEach((name, urls) -> sorted.put(name, List.copyOf(new TreeSet<>(urls))));
        peerUrls = Collections.unmodifiableSortedMap(sorted);
    }

    /** Creates a membership whose keys are the members' configured names. */
    public InitialCluster(SortedMap<String, List<String>> peerUrls, String token) {
        this(peerUrls, token, "");
    }

    /**
     * Parses the format of {@code --initial-cluster}, such as {@code
     * a=http://10.0.0.1:2380,b=http://10.0.0.2:2380}. A name is repeated for each of its URLs. A
     * name without a URL maps to the empty string, which the server rejects later.
     */
    public static InitialCluster parse(String text, String token) {
        TreeMap<String, List<String>> urls = new TreeMap<>();
        for (String pair : text.split(",")) {
            if (pair.isEmpty()) continue;
            int separator = pair.indexOf('=');
            String name = separator < 0 ? pair : pair.substring(0, separator);
            String url = separator < 0 ? "" : pair.substring(separator + 1);
            urls.computeIfAbsent(name, n -> new ArrayList<>()).add(url);
        }
        return new InitialCluster(urls, token);
    }

    /** Returns the membership in the format of {@link #parse}, sorted by name and then by URL. */
    @Override
    public String toString() {
        List<String> pairs = new ArrayList<>();
        peerUrls.forEach((name, urls) -> urls.forEach(url -> pairs.add(name + "=" + url)));
        return String.join(",", pairs);
    }
}
