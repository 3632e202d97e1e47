package io.quorate.e2e.v2;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.RawHttpConnection;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Sends the same random v2 requests to Quorate and etcd 3.4, and compares all responses, watch
 * events and store statistics.
 *
 * <p>{@code -Dseed=N} replays a run, and {@code -Dv2.requests=N} sets its length.
 */
@Tag("ci")
final class V2DifferentialIT {
    private static final int REQUESTS = Integer.getInteger("v2.requests", 4000);
    private static final int REQUESTS_PER_STATE_CHECK = 250;
    private static final int REQUESTS_PER_EXPIRY_CHECK = 2000;
    private static final int MAX_RECENT_EXCHANGES = 12;
    private static final Pattern ERROR_CODE = Pattern.compile("\"errorCode\":(\\d+)");
    private static final int MAX_DIFFERENCES = Integer.getInteger("v2.differences", 5);

    /** Both servers advertise this URL so that they derive the same IDs. It is never dialed. */
    private static final String PEER_URL = "http://127.0.0.1:2380";

    @RegisterExtension final Members members = Members.perTest();

    private final long seed = Long.getLong("seed", System.nanoTime());
    private final V2RequestGenerator generator = new V2RequestGenerator(seed);
    private final Deque<String> recentExchanges = new ArrayDeque<>();
    private final List<String> differences = new ArrayList<>();
    private final List<WatchPair> watches = new ArrayList<>();

    /**
     * Response counts by method, status and error code, which reveal a run that consisted mostly of
     * errors.
     */
    private final Map<String, Integer> outcomeCounts = new TreeMap<>();

    private Server etcd;
    private Server quorate;
    private long lastIndex;
    private Duration longestExchange = Duration.ZERO;

    /** A server and a connection to it. */
    private static final class Server {
        private final Member member;
        private RawHttpConnection connection;

        Server(Member member) throws IOException {
            this.member = member;
            this.connection = new RawHttpConnection(member.clientPort());
        }

        void send(V2Request request) throws IOException {
            if (connection.isClosing()) reconnect();
            request.send(connection);
        }

        V2Response receive(V2Request request) throws IOException {
            try {
                return V2Response.read(request, connection);
            } catch (EOFException e) {
                reconnect();
                return V2Response.normalize(request, "none");
            }
        }

        private void reconnect() throws IOException {
            connection.close();
            connection = new RawHttpConnection(member.clientPort());
        }
    }

    /** The same watch on both servers. */
    private record WatchPair(
            V2Request request,
            String path,
            long waitIndex,
            V2Watch etcdWatch,
            V2Watch quorateWatch) {
        void close() throws IOException {
            etcdWatch.close();
            quorateWatch.close();
        }
    }

    @Test
    @Tag("V2-03")
    @Tag("V2-34")
    @Tag("V2-35")
    @Tag("V2-39")
    @Tag("V2-40")
    @Tag("V2-41")
    @Tag("V2-43")
    @Tag("V2-44")
    @Tag("V2-47")
    @Tag("V2-48")
    void randomRequestsGetSameResponsesAsEtcd() throws Exception {
        System.out.println("v2 differential: -Dseed=" + seed + " -Dv2.requests=" + REQUESTS);
        etcd = new Server(startServer("etcd", Binaries.etcd34(), "--enable-v2"));
        quorate = new Server(startServer("quorate", Binaries.quorate()));
        for (int i = 1; i <= REQUESTS; i++) {
            sendAndCompare(generator.next());
            if (generator.oneIn(25)) startWatchPair();
            if (i % REQUESTS_PER_STATE_CHECK == 0) compareWatchesAndState(i);
            if (i % REQUESTS_PER_EXPIRY_CHECK == 0) compareExpiry();
        }
        assertNoDifferences();
        System.out.println(
                "v2 differential: " + REQUESTS + " requests matched; responses: " + outcomeCounts);
    }

    private Member startServer(String name, java.nio.file.Path executable, String... flags) {
        Member member =
                members.create(
                        name,
                        executable,
                        "--initial-advertise-peer-urls=" + PEER_URL,
                        "--initial-cluster=m1=" + PEER_URL);
        member.addFlags(flags).start();
        return member;
    }

    @AfterEach
    void closeConnections() throws IOException {
        for (WatchPair watch : watches) watch.close();
        for (Server server : new Server[] {etcd, quorate}) {
            if (server != null) server.connection.close();
        }
    }

    private V2Response sendAndCompare(V2Request request) throws IOException {
        return sendAndCompare(request, UnaryOperator.identity());
    }

    private V2Response sendAndCompare(V2Request request, UnaryOperator<V2Response> mask)
            throws IOException {
        long startNanos = System.nanoTime();
        etcd.send(request);
        quorate.send(request);
        V2Response expected = mask.apply(etcd.receive(request));
        V2Response actual = mask.apply(quorate.receive(request));
        Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
        if (elapsed.compareTo(longestExchange) > 0) longestExchange = elapsed;
        recordExchange(request, expected.text());
        if (!actual.matches(expected, longestExchange)) {
            recordDifference(expected.toString(), actual.toString());
        }
        generator.recordResponse(request, expected);
        lastIndex = Math.max(lastIndex, expected.modifiedIndex());
        return expected;
    }

    private void recordExchange(V2Request request, String response) {
        Matcher errorCodeMatcher = ERROR_CODE.matcher(response);
        String methodAndStatus = request.method() + " " + response.split(" ", 2)[0];
        outcomeCounts.merge(
                methodAndStatus + (errorCodeMatcher.find() ? " " + errorCodeMatcher.group(1) : ""),
                1,
                Integer::sum);
        recentExchanges.addLast(truncate(request.toString()) + "\n    -> " + truncate(response));
        if (recentExchanges.size() > MAX_RECENT_EXCHANGES) recentExchanges.removeFirst();
    }

    /**
     * Records a difference. The test fails only after collecting several, because one difference
     * often explains the next.
     */
    private void recordDifference(String expected, String actual) {
        differences.add(
                "%s%nexpected: %s%nactual:   %s"
                        .formatted(String.join("\n", recentExchanges), expected, actual));
        recentExchanges.clear();
        if (differences.size() == MAX_DIFFERENCES) assertNoDifferences();
    }

    private void assertNoDifferences() {
        assertTrue(
                differences.isEmpty(),
                () ->
                        "the response to the last request of each group differs; replay with -Dseed=%d%n%s"
                                .formatted(seed, String.join("\n\n", differences)));
    }

    private static String truncate(String text) {
        return text.length() < 2000 ? text : text.substring(0, 2000) + "…";
    }

    /** Starts the same watch on both servers, which register it before the next request. */
    private void startWatchPair() throws Exception {
        boolean stream = generator.oneIn(3);
        boolean watchRoot = generator.oneIn(8);
        // The root itself never changes, so only a recursive watch on it fires.
        boolean recursive = watchRoot || generator.oneIn(2);
        String path = watchRoot ? "/" : generator.randomWatchPath();
        // In etcd, a streaming watch that starts in the past ends after its first event.
        long waitIndex = stream ? 0 : generator.randomWaitIndex(lastIndex);
        V2Request request =
                V2Request.get(
                        path,
                        "wait=true&stream=%s&recursive=%s&waitIndex=%d"
                                .formatted(stream, recursive, waitIndex));
        V2Watch etcdWatch = new V2Watch(etcd.member, request, endMarker(path));
        V2Watch quorateWatch = new V2Watch(quorate.member, request, endMarker(path));
        watches.add(new WatchPair(request, path, waitIndex, etcdWatch, quorateWatch));
        recordExchange(request, etcdWatch.statusAndIndex);
        if (!etcdWatch.statusAndIndex.equals(quorateWatch.statusAndIndex)) {
            recordDifference(etcdWatch.statusAndIndex, quorateWatch.statusAndIndex);
        }
    }

    private static String endMarker(String path) {
        return "\"the last at " + path + "\"";
    }

    /**
     * Triggers every pending watch, then compares the events, the contents and the statistics of
     * both servers.
     */
    private void compareWatchesAndState(int requestCount) throws Exception {
        for (WatchPair watch : watches) {
            String topLevelPath = watch.path.replaceAll("(?<=.)/.*", "");
            if (!topLevelPath.equals("/")) {
                sendAndCompare(V2Request.delete(topLevelPath, "recursive=true"));
            }
            String key = watch.path.equals("/") ? "/last" : watch.path;
            do {
                sendAndCompare(
                        V2Request.put(key, "value=" + endMarker(watch.path).replace("\"", "")));
            } while (lastIndex < watch.waitIndex);
        }
        for (WatchPair watch : watches) {
            List<V2Response> expected = awaitNormalizedEvents(watch.request, watch.etcdWatch);
            List<V2Response> actual = awaitNormalizedEvents(watch.request, watch.quorateWatch);
            boolean eventsMatch = expected.size() == actual.size();
            for (int i = 0; eventsMatch && i < expected.size(); i++) {
                eventsMatch = expected.get(i).matches(actual.get(i), longestExchange);
            }
            if (!eventsMatch) {
                recordExchange(watch.request, "");
                recordDifference(expected.toString(), actual.toString());
            }
            outcomeCounts.merge("events", expected.size(), Integer::sum);
            watch.close();
        }
        watches.clear();
        sendAndCompare(V2Request.get("/", "recursive=true"));
        String expected = storeStats(etcd);
        String actual = storeStats(quorate);
        if (!actual.equals(expected)) recordDifference(expected, actual);
    }

    /**
     * Returns the store statistics without the per-operation counters, because etcd counts some
     * rejected requests as successful.
     */
    private static String storeStats(Server server) throws IOException {
        V2Request request = new V2Request("GET", "/v2/stats/store", "", "");
        server.send(request);
        return server.receive(request).text().replaceAll("\\{.*(?=\"expireCount\")", "");
    }

    private static List<V2Response> awaitNormalizedEvents(V2Request request, V2Watch watch)
            throws Exception {
        return watch.awaitEvents().stream()
                .map(event -> V2Response.normalize(request, event))
                .toList();
    }

    /** Lets a key and then a directory expire, with no other activity. */
    private void compareExpiry() throws Exception {
        sendAndCompare(V2Request.delete("/a", "recursive=true"));
        sendAndCompare(V2Request.put("/a/b/c", "value=1"));
        compareExpiry(
                V2Request.get("/a", "recursive=true&wait=true&waitIndex=" + (lastIndex + 2)),
                V2Request.put("/a/f", "value=1&ttl=1"));
        compareExpiry(
                V2Request.get("/a/b/c", "wait=true"),
                V2Request.put("/a/b", "dir=true&prevExist=true&ttl=1"));
    }

    /** Registers the watch before the write, so that it cannot miss the expiry. */
    private void compareExpiry(V2Request watch, V2Request write) throws Exception {
        try (var etcdWatch = new V2Watch(etcd.member, watch, endMarker("/a"));
                var quorateWatch = new V2Watch(quorate.member, watch, endMarker("/a"))) {
            if (!etcdWatch.statusAndIndex.equals(quorateWatch.statusAndIndex)) {
                recordDifference(etcdWatch.statusAndIndex, quorateWatch.statusAndIndex);
            }
            sendAndCompare(write, V2Response::withoutTtls);
            V2Response expected = awaitNormalizedEvents(watch, etcdWatch).getFirst().withoutTtls();
            V2Response actual = awaitNormalizedEvents(watch, quorateWatch).getFirst().withoutTtls();
            recordExchange(watch, etcdWatch.statusAndIndex + " " + expected.text());
            if (!actual.matches(expected, longestExchange)) {
                recordDifference(expected.toString(), actual.toString());
            }
            lastIndex = expected.modifiedIndex();
        }
    }
}
