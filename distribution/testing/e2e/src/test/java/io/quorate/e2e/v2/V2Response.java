package io.quorate.e2e.v2;

import io.quorate.e2e.framework.RawHttpConnection;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A v2 API response normalized for comparison: child nodes are sorted, and expiration times and
 * TTLs are masked and kept separately.
 *
 * @param text the status, selected headers and body
 * @param expirations the expiration times of the nodes
 * @param ttls the remaining TTLs, in seconds
 */
record V2Response(String text, List<Instant> expirations, List<Long> ttls) {
    private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(2);
    private static final Pattern EXPIRATION = Pattern.compile("\"expiration\":\"([^\"]*)\"");
    private static final Pattern TTL = Pattern.compile("\"ttl\":(-?\\d+)");
    private static final Pattern INDEX = Pattern.compile("\"modifiedIndex\":(\\d+)");
    private static final String NODES_ARRAY_START = "\"nodes\":[";

    /** Reads the response to a request that was just sent. */
    static V2Response read(V2Request request, RawHttpConnection connection) throws IOException {
        RawHttpConnection.ResponseHead head = connection.readHead();
        String headerValues =
                List.of("content-type", "x-etcd-index", "x-etcd-cluster-id", "location", "allow")
                        .stream()
                        .map(head::header)
                        .collect(Collectors.joining(" "));
        return normalize(request, head.status() + " " + headerValues + " " + connection.readBody());
    }

    static V2Response normalize(V2Request request, String response) {
        String text = request.requestsSortedResponse() ? response : sortNodes(response);
        List<Instant> expirations =
                EXPIRATION.matcher(text).results().map(V2Response::parseExpiration).toList();
        List<Long> ttls =
                TTL.matcher(text).results().map(match -> Long.valueOf(match.group(1))).toList();
        String maskedText = EXPIRATION.matcher(text).replaceAll("\"expiration\":T");
        return new V2Response(TTL.matcher(maskedText).replaceAll("\"ttl\":N"), expirations, ttls);
    }

    private static Instant parseExpiration(MatchResult match) {
        return Instant.parse(match.group(1));
    }

    /** Returns the first {@code modifiedIndex} in the response, or 0 if there is none. */
    long modifiedIndex() {
        Matcher index = INDEX.matcher(text);
        return index.find() ? Long.parseLong(index.group(1)) : 0;
    }

    /** Removes the TTLs, which a server may omit once the node is due to expire. */
    V2Response withoutTtls() {
        return new V2Response(text.replace(",\"ttl\":N", ""), expirations, List.of());
    }

    /**
     * Compares the responses of two servers.
     *
     * @param skew the longest time between the two servers' handling of one request, by which both
     *     a write and a later read can shift a TTL
     */
    boolean matches(V2Response other, Duration skew) {
        long ttlTolerance = 1 + skew.multipliedBy(2).toSeconds();
        return text.equals(other.text)
                && expirations.size() == other.expirations.size()
                && ttls.size() == other.ttls.size()
                && zip(expirations, other.expirations).allMatch(pair -> isWithin(pair, skew))
                && zip(ttls, other.ttls)
                        .allMatch(
                                pair -> Math.abs(pair.getFirst() - pair.getLast()) <= ttlTolerance);
    }

    private static boolean isWithin(List<Instant> pair, Duration skew) {
        Duration difference = Duration.between(pair.getFirst(), pair.getLast()).abs();
        return difference.compareTo(CLOCK_TOLERANCE.plus(skew)) <= 0;
    }

    private static <T> java.util.stream.Stream<List<T>> zip(List<T> left, List<T> right) {
        return java.util.stream.IntStream.range(0, left.size())
                .mapToObj(i -> List.of(left.get(i), right.get(i)));
    }

    /** Sorts the child nodes by their JSON text, recursively. */
    private static String sortNodes(String json) {
        int start = json.indexOf(NODES_ARRAY_START);
        if (start < 0) return json;
        int offset = start + NODES_ARRAY_START.length();
        List<String> nodes = new ArrayList<>();
        while (json.charAt(offset) != ']') {
            int end = endOfObject(json, offset);
            nodes.add(sortNodes(json.substring(offset, end)));
            offset = json.charAt(end) == ',' ? end + 1 : end;
        }
        Collections.sort(nodes);
        return json.substring(0, start)
                + NODES_ARRAY_START
                + String.join(",", nodes)
                + sortNodes(json.substring(offset));
    }

    private static int endOfObject(String json, int start) {
        int depth = 0;
        boolean inString = false;
        for (int i = start; ; i++) {
            switch (json.charAt(i)) {
                case '\\' -> i++;
                case '"' -> inString = !inString;
                case '{' -> depth += inString ? 0 : 1;
                case '}' -> depth -= inString ? 0 : 1;
                default -> {}
            }
            if (depth == 0) return i + 1;
        }
    }
}
