package io.quorate.engine.service.v3.watch;

import com.google.protobuf.CodedOutputStream;

import io.grpc.KnownLength;
import io.grpc.Status;
import io.quorate.api.common.FairYield;
import io.quorate.api.proto.WatchResponse;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.watch.EventCursor;
import io.quorate.engine.state.watch.WatchEvent;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Objects;

/**
 * A {@code WatchResponse} of any size, or one fragment of it, that is encoded from an {@link
 * EventCursor} as the transport reads it. It holds no event between reads. Not thread-safe.
 *
 * <p>gRPC needs the length of a message before its first byte, so the events are visited twice.
 */
final class StreamedWatchResponse extends InputStream implements EncodedWatchResponse, KnownLength {
    private static final int FRAGMENT_FIELD_BYTES = 2;
    private static final int ENCODER_BUFFER_BYTES = 256;

    /** Leaves room for the prefix of a gRPC message. */
    private static final int MAX_MESSAGE_BYTES = Integer.MAX_VALUE - 16;

    /** Clients resume their watches after this status, and then learn of the compaction. */
    private static final Status COMPACTED =
            Status.UNAVAILABLE.withDescription(
                    "the events of a watch were compacted while they were being sent");

    private final EventCursor events;
    private final WatchResponse head;
    private final FairYield fairYield;
    private int remainingBytes;
    private boolean headRead;

    /** The number of bytes of the head, or of the current event, that have been read. */
    private int partOffset;

    private StreamedWatchResponse(
            WatchResponse head, EventCursor events, long eventBytes, FairYield fairYield) {
        this.head = head;
        this.events = events;
        this.fairYield = fairYield;
        this.remainingBytes = Math.toIntExact(head.getSerializedSize() + eventBytes);
    }

    /**
     * Returns a response with the cursor's next events. Reading it moves the cursor past them.
     *
     * @param head all fields except {@code fragment} and {@code events}
     * @param maxBytes the exclusive size limit of a fragment, which a single event may exceed;
     *     {@link Long#MAX_VALUE} if the client does not accept fragments
     * @param fairYield the time slice of the sending thread
     * @throws io.grpc.StatusRuntimeException if the events are compacted or exceed 2 GiB
     */
    static StreamedWatchResponse next(
            WatchResponse head, EventCursor events, long maxBytes, FairYield fairYield) {
        long overhead = head.getSerializedSize() + FRAGMENT_FIELD_BYTES;
        long eventBytes = 0;
        boolean fragment = false;
        events.beginMeasuring();
        for (int size; (size = peekSize(events)) > 0; events.advance()) {
            fragment = eventBytes > 0 && overhead + eventBytes + size >= maxBytes;
            if (fragment) {
                break;
            }
            fairYield.onResponseProgress(0);
            eventBytes += size;
            if (overhead + eventBytes > MAX_MESSAGE_BYTES) {
                throw Status.RESOURCE_EXHAUSTED
                        .withDescription(
                                "the events of one revision exceed 2 GiB; create the watch with"
                                        + " the fragment option")
                        .asRuntimeException();
            }
        }
        events.endMeasuring();
        return new StreamedWatchResponse(
                head.toBuilder().setFragment(fragment).build(), events, eventBytes, fairYield);
    }

    /** Returns the encoded size of the current event, or 0 after the last one. */
    private static int peekSize(EventCursor events) {
        WatchEvent event = peek(events);
        return event == null ? 0 : DirectWatchResponse.eventFieldSize(event);
    }

    private static @Nullable WatchEvent peek(EventCursor events) {
        try {
            return events.peek();
        } catch (EtcdException compacted) {
            throw COMPACTED.asRuntimeException();
        } catch (RuntimeException failure) {
            throw GrpcStatuses.status(failure).asRuntimeException();
        }
    }

    /** Returns whether further fragments follow. */
    boolean isFragment() {
        return head.getFragment();
    }

    @Override
    public InputStream stream() {
        return this;
    }

    @Override
    public int available() {
        return remainingBytes;
    }

    @Override
    public int read() throws IOException {
        byte[] single = new byte[1];
        return read(single, 0, 1) < 0 ? -1 : single[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, target.length);
        if (remainingBytes == 0 && length > 0) {
            return -1;
        }
        int count = Math.min(length, remainingBytes);
        // A part that the previous read split is encoded again, and its first bytes are skipped.
        CodedOutputStream out =
                CodedOutputStream.newInstance(
                        new Window(partOffset, target, offset, count), ENCODER_BUFFER_BYTES);
        long end = (long) partOffset + count;
        while (end > 0) {
            int partBytes = writePart(out);
            if (partBytes > end) {
                break;
            }
            end -= partBytes;
            if (headRead) {
                events.advance();
            }
            headRead = true;
        }
        out.flush();
        partOffset = (int) end;
        fairYield.onResponseProgress(count);
        remainingBytes -= count;
        return count;
    }

    /** Writes the head or the current event, and returns its size. */
    private int writePart(CodedOutputStream out) throws IOException {
        if (!headRead) {
            head.writeTo(out);
            return head.getSerializedSize();
        }
        WatchEvent event = Objects.requireNonNull(peek(events));
        DirectWatchResponse.writeEvent(event, out);
        return DirectWatchResponse.eventFieldSize(event);
    }

    /** Copies one section of its input to an array, and discards the rest. */
    private static final class Window extends OutputStream {
        private final byte[] target;
        private final int end;
        private int position;
        private int bytesToSkip;

        Window(int bytesToSkip, byte[] target, int offset, int length) {
            this.bytesToSkip = bytesToSkip;
            this.target = target;
            this.position = offset;
            this.end = offset + length;
        }

        @Override
        public void write(int value) {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] source, int offset, int length) {
            int skipped = Math.min(bytesToSkip, length);
            int copied = Math.min(length - skipped, end - position);
            System.arraycopy(source, offset + skipped, target, position, copied);
            bytesToSkip -= skipped;
            position += copied;
        }
    }
}
