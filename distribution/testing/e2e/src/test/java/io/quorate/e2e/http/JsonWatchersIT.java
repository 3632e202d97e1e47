package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tests the JSON gateway with many clients, including ones that stop reading or disconnect
 * abruptly.
 */
@Tag("nightly")
@Tag("timing")
final class JsonWatchersIT {
    /** With {@code -Djson.seconds=60} or more, put latency is also asserted. */
    private static final int DURATION_SECONDS = Integer.getInteger("json.seconds", 4);

    private static final int MIN_SECONDS_FOR_LATENCY_CHECK = 60;
    private static final int WATCHERS = 260;
    private static final int PUTS_PER_SECOND = 50;
    private static final long MAX_PUT_MILLIS = 100;
    private static final int TIMEOUT_SECONDS = 120;

    private static final int STALLED_CLIENTS = 100;
    private static final int LARGE_BYTES = 300_000;
    private static final long MAX_RSS_GROWTH_BYTES = 512L << 20;

    private static final Pattern VALUE = Pattern.compile("\"value\":\"([^\"]*)\"");
    private static final Pattern TOKEN = Pattern.compile("\"token\":\"([^\"]*)\"");

    /** A watch on all keys under {@code w/}. */
    private static final String WATCH_REQUEST_JSON =
            "{\"create_request\":{\"key\":\"dy8=\",\"range_end\":\"dzA=\"}}";

    @RegisterExtension final Members members = Members.perTest();

    /** A watch that must receive consecutive numbers. */
    private static final class SequenceSubscriber implements Flow.Subscriber<String> {
        private final int expectedCount;
        private final CompletableFuture<Void> created = new CompletableFuture<>();
        private final CompletableFuture<Void> completed = new CompletableFuture<>();
        private int nextNumber;

        SequenceSubscriber(int expectedCount) {
            this.expectedCount = expectedCount;
        }

        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(String line) {
            if (line.contains("\"created\":true")) created.complete(null);
            Matcher value = VALUE.matcher(line);
            while (value.find()) {
                if (!decodeBase64(value.group(1)).equals(Integer.toString(nextNumber++))) {
                    onError(new AssertionError("expected " + (nextNumber - 1) + " in " + line));
                }
            }
            if (nextNumber == expectedCount) completed.complete(null);
        }

        @Override
        public void onError(Throwable failure) {
            created.completeExceptionally(failure);
            completed.completeExceptionally(failure);
        }

        @Override
        public void onComplete() {
            onError(new AssertionError("the watch ended before number " + nextNumber));
        }
    }

    /**
     * Half of the watches have their own HTTP/1.1 connection, and the rest share one HTTP/2
     * connection.
     */
    @Test
    @Tag("GW-16")
    void manyAuthenticatedHttpsWatchesMissNoEvents() throws Exception {
        Certificates certificates = new Certificates(members.newDirectory("keys"));
        certificates.issueForJdk("server");
        Member member =
                members.create(
                                "quorate",
                                Binaries.quorate(),
                                "--cert-file=" + certificates.certificate("server"),
                                "--key-file=" + certificates.key("server"),
                                "--peer-auto-tls")
                        .withProductionJit()
                        .withEnv("QUORATE_JAVA_OPTS", "-Xmx320m")
                        .withTls();
        member.start();
        int putCount = DURATION_SECONDS * PUTS_PER_SECOND;
        HttpClient http1 = client(certificates, HttpClient.Version.HTTP_1_1);
        HttpClient http2 = client(certificates, HttpClient.Version.HTTP_2);
        try {
            String token = enableAuth(http1, member);
            List<SequenceSubscriber> subscribers = new ArrayList<>();
            for (int i = 0; i < WATCHERS; i++) {
                SequenceSubscriber subscriber = new SequenceSubscriber(putCount);
                subscribers.add(subscriber);
                (i % 2 == 0 ? http1 : http2)
                        .sendAsync(
                                request(member, "/v3/watch", WATCH_REQUEST_JSON, token),
                                BodyHandlers.fromLineSubscriber(subscriber))
                        .exceptionally(failure -> {
                            subscriber.onError(failure);
                            return null;
                        });
                // One at a time, because many concurrent TLS handshakes could exceed the server's
                // timeout.
                await(subscriber.created);
            }
            long rssBefore = member.residentBytes();
            List<Long> latenciesMillis = putAtFixedRate(http1, member, token, putCount);
            for (SequenceSubscriber subscriber : subscribers) await(subscriber.completed);
            long growth = member.residentBytes() - rssBefore;
            System.out.printf(
                    "%d puts with %d HTTPS watches: median %d ms, max %d ms, RSS growth %d MiB%n",
                    putCount,
                    WATCHERS,
                    latenciesMillis.get(latenciesMillis.size() / 2),
                    latenciesMillis.getLast(),
                    growth >> 20);
            assertTrue(growth < MAX_RSS_GROWTH_BYTES, member::diagnostics);
            if (DURATION_SECONDS >= MIN_SECONDS_FOR_LATENCY_CHECK) {
                assertTrue(
                        latenciesMillis.getLast() <= MAX_PUT_MILLIS,
                        latenciesMillis.getLast() + " ms");
            }
        } finally {
            // close() would wait for the watches to end.
            http1.shutdownNow();
            http2.shutdownNow();
        }
    }

    private static HttpClient client(Certificates certificates, HttpClient.Version version)
            throws Exception {
        return HttpClient.newBuilder()
                .sslContext(certificates.clientSslContext())
                .version(version)
                .build();
    }

    private static HttpRequest request(Member member, String path, String body, String token) {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(member.endpoint() + path))
                        .POST(BodyPublishers.ofString(body));
        if (!token.isEmpty()) request.header("Authorization", token);
        return request.build();
    }

    private static String postExpectingOk(
            HttpClient client, Member member, String path, String body, String token)
            throws IOException, InterruptedException {
        HttpResponse<String> response =
                client.send(request(member, path, body, token), BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), () -> path + ": " + response.body());
        return response.body();
    }

    /** Enables auth and returns root's token. */
    private static String enableAuth(HttpClient client, Member member) throws Exception {
        String rootCredentials = "{\"name\":\"root\",\"password\":\"pw\"}";
        postExpectingOk(client, member, "/v3/auth/user/add", rootCredentials, "");
        postExpectingOk(client, member, "/v3/auth/role/add", "{\"name\":\"root\"}", "");
        postExpectingOk(
                client, member, "/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}", "");
        postExpectingOk(client, member, "/v3/auth/enable", "{}", "");
        Matcher token =
                TOKEN.matcher(
                        postExpectingOk(
                                client, member, "/v3/auth/authenticate", rootCredentials, ""));
        assertTrue(token.find());
        return token.group(1);
    }

    /**
     * Puts numbers at a fixed rate and returns the sorted latencies in milliseconds, measured from
     * the scheduled time. The first quarter is JIT warm-up and is omitted.
     */
    private static List<Long> putAtFixedRate(
            HttpClient client, Member member, String token, int putCount) throws Exception {
        long start = System.nanoTime();
        List<Long> latenciesMillis = new ArrayList<>();
        for (int i = 0; i < putCount; i++) {
            long scheduledNanos = start + i * TimeUnit.SECONDS.toNanos(1) / PUTS_PER_SECOND;
            while (System.nanoTime() < scheduledNanos) {
                LockSupport.parkNanos(scheduledNanos - System.nanoTime());
            }
            String put =
                    "{\"key\":\"%s\",\"value\":\"%s\"}"
                            .formatted(base64("w/" + i % 10), base64(Integer.toString(i)));
            postExpectingOk(client, member, "/v3/kv/put", put, token);
            long latency = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - scheduledNanos);
            if (i >= putCount / 4) latenciesMillis.add(latency);
        }
        Collections.sort(latenciesMillis);
        return latenciesMillis;
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    private static String decodeBase64(String base64) {
        return new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
    }

    private static void await(CompletableFuture<Void> future) throws Exception {
        future.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /**
     * Half of the clients watch a changing 300 kB value and half request it repeatedly, but none
     * reads. Memory must stay bounded, other clients must be served, and a connection reset must
     * release their watches.
     */
    @Test
    void stalledOrResetClientsDoNotAffectOthers() throws Exception {
        Member member =
                members.create("quorate", Binaries.quorate())
                        .withEnv("QUORATE_JAVA_OPTS", "-Xmx320m");
        member.start();
        String largePutJson = "{\"key\":\"dy8x\",\"value\":\"" + "A".repeat(LARGE_BYTES) + "\"}";
        long rssBefore = member.residentBytes();
        List<Socket> stalledSockets = new ArrayList<>();
        try (HttpClient client = HttpClient.newHttpClient()) {
            for (int i = 0; i < STALLED_CLIENTS; i++) {
                Socket socket = new Socket("127.0.0.1", member.clientPort());
                stalledSockets.add(socket);
                String requests =
                        i % 2 == 0
                                ? rawPostRequest("/v3/watch", WATCH_REQUEST_JSON)
                                : rawPostRequest("/v3/kv/range", "{\"key\":\"dy8x\"}").repeat(50);
                socket.getOutputStream().write(requests.getBytes(StandardCharsets.US_ASCII));
            }
            Wait.until(() -> watcherCount(member) == STALLED_CLIENTS / 2, member::diagnostics);
            for (int i = 0; i < 20; i++) {
                assertEquals(200, postForStatus(client, member, "/v3/kv/put", largePutJson));
                assertEquals(
                        200, postForStatus(client, member, "/v3/kv/range", "{\"key\":\"dy8x\"}"));
            }
            long growth = member.residentBytes() - rssBefore;
            assertTrue(
                    growth < MAX_RSS_GROWTH_BYTES,
                    () -> "RSS grew by " + (growth >> 20) + " MiB" + member.diagnostics());
            for (Socket socket : stalledSockets) {
                // Close with a TCP reset, as after a host failure.
                socket.setSoLinger(true, 0);
                socket.close();
            }
            Wait.until(() -> watcherCount(member) == 0, member::diagnostics);
            assertEquals(200, postForStatus(client, member, "/v3/kv/range", "{\"key\":\"dy8x\"}"));
        }
    }

    private static double watcherCount(Member member) {
        return member.metric("etcd_debugging_mvcc_watcher_total");
    }

    private static int postForStatus(HttpClient client, Member member, String path, String body)
            throws IOException, InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create("http://" + member.endpoint() + path))
                        .version(HttpClient.Version.HTTP_1_1)
                        .POST(BodyPublishers.ofString(body))
                        .build();
        return client.send(request, BodyHandlers.discarding()).statusCode();
    }

    private static String rawPostRequest(String path, String body) {
        return "POST %s HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(path, body.length(), body);
    }
}
