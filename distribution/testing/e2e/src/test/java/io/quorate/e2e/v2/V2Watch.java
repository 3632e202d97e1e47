package io.quorate.e2e.v2;

import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.RawHttpConnection;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A v2 watch that waits for one event or, as a stream, for all events up to an end marker. */
final class V2Watch implements AutoCloseable {
    private static final int TIMEOUT_SECONDS = 30;

    private final RawHttpConnection connection;
    private final CompletableFuture<List<String>> eventsFuture = new CompletableFuture<>();

    /** The response's status code and {@code X-Etcd-Index} header, separated by a space. */
    final String statusAndIndex;

    /**
     * Starts the watch, and returns once the server has registered it.
     *
     * @param endMarker text that identifies the last event of a stream
     */
    V2Watch(Member member, V2Request request, String endMarker) throws IOException {
        connection = new RawHttpConnection(member.clientPort());
        RawHttpConnection.ResponseHead response = request.exchange(connection);
        statusAndIndex = response.status() + " " + response.header("x-etcd-index");
        Thread.ofVirtual().start(() -> readEvents(endMarker));
    }

    private void readEvents(String endMarker) {
        List<String> events = new ArrayList<>();
        try {
            String event;
            do {
                event = connection.readChunk();
                events.add(event);
            } while (!event.isEmpty() && !event.contains(endMarker));
            eventsFuture.complete(events);
        } catch (IOException e) {
            eventsFuture.completeExceptionally(
                    new IOException("the watch failed after receiving " + events, e));
        }
    }

    /** Waits for the watch to end and returns its events. */
    List<String> awaitEvents() throws Exception {
        return eventsFuture.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
