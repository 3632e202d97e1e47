package io.quorate.engine.service.v3.watch;

import com.google.protobuf.CodedOutputStream;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchResponse;
import io.quorate.engine.state.watch.WatchEvent;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * A {@code WatchResponse} that is encoded directly to the wire. Events are already serialized, with
 * one copy shared by all watchers, and are copied straight into each call's frames without building
 * message objects.
 *
 * @param baseResponse all fields except {@code events}
 */
record DirectWatchResponse(WatchResponse baseResponse, List<WatchEvent> events)
        implements EncodedWatchResponse {
    private static final int KV_TAG_BYTES = 1;
    private static final int DELETE_EVENT_TYPE = 1;

    /** Returns a response without events. */
    static DirectWatchResponse withoutEvents(ResponseHeader header, WatchResponse.Builder fields) {
        return new DirectWatchResponse(fields.setHeader(header).build(), List.of());
    }

    @Override
    public InputStream stream() {
        return new EncodingStream(this);
    }

    /** Returns the encoded size in bytes. */
    int serializedSize() {
        long size = baseResponse.getSerializedSize();
        for (WatchEvent event : events) {
            size += eventFieldSize(event);
        }
        return Math.toIntExact(size);
    }

    /** Returns the encoded size of an event, including its tag and length. */
    static int eventFieldSize(WatchEvent event) {
        int size = eventSize(event);
        return CodedOutputStream.computeTagSize(11)
                + CodedOutputStream.computeUInt32SizeNoTag(size)
                + size;
    }

    private static int eventSize(WatchEvent event) {
        int size = event.isDelete() ? CodedOutputStream.computeEnumSize(1, DELETE_EVENT_TYPE) : 0;
        size += bytesFieldSize(event.keyValue().length);
        int prevKvBytes = event.previousKeyValueBytes();
        return prevKvBytes == 0 ? size : size + bytesFieldSize(prevKvBytes);
    }

    private static int bytesFieldSize(int length) {
        return KV_TAG_BYTES + CodedOutputStream.computeUInt32SizeNoTag(length) + length;
    }

    private void writeTo(OutputStream out) throws IOException {
        CodedOutputStream codedOutput =
                CodedOutputStream.newInstance(out, Math.min(4096, serializedSize() + 16));
        baseResponse.writeTo(codedOutput);
        for (WatchEvent event : events) {
            writeEvent(event, codedOutput);
        }
        codedOutput.flush();
    }

    static void writeEvent(WatchEvent event, CodedOutputStream out) throws IOException {
        out.writeTag(11, 2);
        out.writeUInt32NoTag(eventSize(event));
        if (event.isDelete()) {
            out.writeEnum(1, DELETE_EVENT_TYPE);
        }
        out.writeByteArray(2, event.keyValue());
        byte[] prevKv = event.previousKeyValue();
        if (prevKv != null) {
            out.writeByteArray(3, prevKv);
        }
    }

    /**
     * Drained directly into the frame by servers that support {@link Drainable}, and read as a
     * stream by others.
     */
    private static final class EncodingStream extends InputStream
            implements Drainable, KnownLength {
        private final DirectWatchResponse response;
        private @Nullable ByteArrayInputStream encoded;
        private boolean drained;

        EncodingStream(DirectWatchResponse response) {
            this.response = response;
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            if (encoded != null) {
                return (int) encoded.transferTo(target);
            }
            if (drained) {
                return 0;
            }
            drained = true;
            response.writeTo(target);
            return response.serializedSize();
        }

        @Override
        public int available() {
            if (encoded != null) {
                return encoded.available();
            }
            return drained ? 0 : response.serializedSize();
        }

        @Override
        public int read() {
            return encoded().read();
        }

        @Override
        public int read(byte[] to, int offset, int length) {
            return encoded().read(to, offset, length);
        }

        private ByteArrayInputStream encoded() {
            if (encoded == null) {
                var out = new ByteArrayOutputStream(response.serializedSize());
                try {
                    if (!drained) {
                        response.writeTo(out);
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e); // in-memory streams do not fail
                }
                encoded = new ByteArrayInputStream(out.toByteArray());
            }
            return encoded;
        }
    }
}
