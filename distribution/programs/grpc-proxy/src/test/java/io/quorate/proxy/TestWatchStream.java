package io.quorate.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;

import io.quorate.api.client.BidiStream;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.proto.WatchCancelRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchProgressRequest;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A client's watch stream that formats responses as text for assertions. Revisions are relative to
 * the store's revision at the start of the test.
 */
public final class TestWatchStream implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final BidiStream<WatchRequest, WatchResponse> call;
    private final long baseRevision;

    public TestWatchStream(Client client, long baseRevision) {
        this.baseRevision = baseRevision;
        this.call = client.open(WatchGrpc.getWatchMethod(), TIMEOUT);
    }

    /** Converts a relative revision to a store revision. */
    long toAbsoluteRevision(long revision) {
        return baseRevision + revision;
    }

    public static WatchCreateRequest.Builder keyRequest(String key) {
        return WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
    }

    /** Returns a request for all keys with this prefix. */
    public static WatchCreateRequest.Builder prefixRequest(String prefix) {
        ByteString key = ByteString.copyFromUtf8(prefix);
        return WatchCreateRequest.newBuilder().setKey(key).setRangeEnd(Keys.prefixEnd(key));
    }

    public TestWatchStream create(WatchCreateRequest.Builder request) {
        call.send(WatchRequest.newBuilder().setCreateRequest(request).build());
        return this;
    }

    public void cancel(long id) {
        call.send(
                WatchRequest.newBuilder()
                        .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                        .build());
    }

    public void requestProgress() {
        call.send(
                WatchRequest.newBuilder()
                        .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                        .build());
    }

    public WatchResponse next() {
        return call.next().orElseThrow();
    }

    /** Asserts the next responses, such as {@code 0 created @1} or {@code 0 @2: a=1 (2)}. */
    public void expect(String... expected) {
        for (String line : expected) {
            assertEquals(line, format(next()));
        }
    }

    /** Returns the revisions of the next events, however they are batched into responses. */
    public List<Long> nextRevisions(int eventCount) {
        List<Long> revisions = new ArrayList<>();
        while (revisions.size() < eventCount) {
            next().getEventsList()
                    .forEach(event -> revisions.add(event.getKv().getModRevision() - baseRevision));
        }
        return revisions;
    }

    private String format(WatchResponse response) {
        String text = Long.toString(response.getWatchId());
        if (response.getCreated()) {
            text += " created";
        }
        if (response.getCanceled()) {
            text += " canceled";
        }
        if (response.getCompactRevision() != 0) {
            text += " compacted " + (response.getCompactRevision() - baseRevision);
        }
        // The response for a compacted watch has no header revision.
        long revision = response.getHeader().getRevision();
        text += revision == 0 ? "" : " @" + (revision - baseRevision);
        if (response.getFragment()) {
            text += " more";
        }
        if (!response.getCancelReason().isEmpty()) {
            text += ": " + response.getCancelReason();
        }
        return response.getEventsList().stream()
                .map(this::format)
                .collect(
                        Collectors.joining(
                                ", ", text + (response.getEventsCount() > 0 ? ": " : ""), ""));
    }

    private String format(Event event) {
        String key = event.getKv().getKey().toStringUtf8();
        String change =
                event.getType() == Event.EventType.DELETE
                        ? "del " + key
                        : key + "=" + event.getKv().getValue().toStringUtf8();
        String previousValue =
                event.hasPrevKv() ? " was " + event.getPrevKv().getValue().toStringUtf8() : "";
        return change
                + previousValue
                + " ("
                + (event.getKv().getModRevision() - baseRevision)
                + ")";
    }

    @Override
    public void close() {
        call.close();
    }
}
