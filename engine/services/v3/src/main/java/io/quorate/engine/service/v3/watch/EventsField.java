package io.quorate.engine.service.v3.watch;

import io.grpc.Status;
import io.quorate.api.common.FairYield;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.engine.service.v3.response.Encoding;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.schema.FieldCopier;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.engine.state.watch.EventCursor;
import io.quorate.engine.state.watch.WatchEvent;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * The {@code events} field of one {@code WatchResponse}, or of one fragment of it. Events are
 * stored in wire format, and are copied from an {@link EventCursor} as the transport reads them. No
 * event is held between reads. Not thread-safe.
 *
 * <p>gRPC needs the length of a message before its first byte, so the events are visited twice. The
 * JSON gateway needs the length of the JSON too, and visits them a third time.
 */
final class EventsField implements Encoding.Part {
    private static final int FRAGMENT_FIELD_BYTES = 2;
    private static final byte[] EMPTY = {};
    private static final byte[] DELETE_TYPE =
            Event.newBuilder().setType(Event.EventType.DELETE).build().toByteArray();

    /** Clients resume their watches after this status, and then learn of the compaction. */
    private static final Status COMPACTED =
            Status.UNAVAILABLE.withDescription(
                    "the events of a watch were compacted while they were being sent");

    private final EventCursor events;
    private final FieldCopier copier = new FieldCopier();
    private long size;
    private boolean fragment;

    /**
     * Measures the cursor's next events. Reading the field moves the cursor past them.
     *
     * @param headBytes the size of the other fields, except {@code fragment}
     * @param maxBytes the exclusive size limit of a fragment, which a single event may exceed;
     *     {@link Long#MAX_VALUE} if the client does not accept fragments
     * @param fairYield the time slice of the sending thread
     * @throws io.grpc.StatusRuntimeException if the events are compacted or exceed 2 GiB
     */
    EventsField(EventCursor events, int headBytes, long maxBytes, FairYield fairYield) {
        this.events = events;
        long overhead = headBytes + FRAGMENT_FIELD_BYTES;
        boolean mayYield = !isResident();
        events.beginMeasuring();
        for (int bytes; (bytes = peekFieldBytes()) > 0; events.advance()) {
            fragment = size > 0 && overhead + size + bytes >= maxBytes;
            if (fragment) break;
            if (mayYield) fairYield.onResponseProgress(0);
            size += bytes;
            if (overhead + size > StreamedResponse.MAX_BYTES) {
                throw Status.RESOURCE_EXHAUSTED
                        .withDescription(
                                "the events of one revision exceed 2 GiB; create the watch with"
                                        + " the fragment option")
                        .asRuntimeException();
            }
        }
        events.endMeasuring();
    }

    /** Returns whether further fragments follow. */
    boolean isFragment() {
        return fragment;
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public boolean isResident() {
        return events.residentBytes() > 0;
    }

    @Override
    public boolean canRewind() {
        return true;
    }

    @Override
    public void rewind() {
        events.endMeasuring();
    }

    @Override
    public void read(int offset, ByteBuffer page) {
        while (page.hasRemaining()) {
            WatchEvent event = Objects.requireNonNull(peek());
            byte[] kv = event.keyValue();
            byte[] previous = event.previousKeyValue();
            boolean complete =
                    copier.copy(
                            page,
                            KeyValueCodec.fieldHeader(
                                    WatchResponse.EVENTS_FIELD_NUMBER, eventBytes(event)),
                            event.isDelete() ? DELETE_TYPE : EMPTY,
                            KeyValueCodec.fieldHeader(Event.KV_FIELD_NUMBER, kv.length),
                            kv,
                            previous == null
                                    ? EMPTY
                                    : KeyValueCodec.fieldHeader(
                                            Event.PREV_KV_FIELD_NUMBER, previous.length),
                            previous == null ? EMPTY : previous);
            if (complete) events.advance();
        }
    }

    /** Returns the encoded size of the current event, or 0 after the last one. */
    private int peekFieldBytes() {
        WatchEvent event = peek();
        return event == null ? 0 : KeyValueCodec.fieldSize(eventBytes(event));
    }

    private static int eventBytes(WatchEvent event) {
        int previousBytes = event.previousKeyValueBytes();
        return (event.isDelete() ? DELETE_TYPE.length : 0)
                + KeyValueCodec.fieldSize(event.keyValue().length)
                + (previousBytes == 0 ? 0 : KeyValueCodec.fieldSize(previousBytes));
    }

    private @Nullable WatchEvent peek() {
        try {
            return events.peek();
        } catch (EtcdException compacted) {
            throw COMPACTED.asRuntimeException();
        }
    }
}
