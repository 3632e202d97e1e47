package io.quorate.engine.service.v3.watch;

import com.google.protobuf.CodedOutputStream;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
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
import java.util.ArrayList;
import java.util.List;

/**
 * A {@code WatchResponse} that is encoded directly to the wire. Events are already serialized, with
 * one copy shared by all watchers, and are copied straight into each call's frames without building
 * message objects.
 *
 * @param baseResponse all fields except {@code fragment} and {@code events}
 * @param fragment whether further fragments of this response follow
 * @param includePrevKv whether events include the previous key-value pair
 */
record DirectWatchResponse(
        WatchResponse baseResponse,
        boolean fragment,
        List<WatchEvent> events,
        boolean includePrevKv) {
    private static final int KV_TAG_BYTES = 1;
    private static final int DELETE_EVENT_TYPE = 1;

    /** Returns a response without events. */
    static DirectWatchResponse withoutEvents(ResponseHeader header, WatchResponse.Builder fields) {
        return new DirectWatchResponse(fields.setHeader(header).build(), false, List.of(), false);
    }

    /**
     * Splits the response into fragments of at least one event each.
     *
     * @param maxBytes the exclusive size limit of a fragment; a fragment with a single event may
     *     exceed it
     */
    List<DirectWatchResponse> splitIntoFragments(long maxBytes) {
        if (events.size() < 2 || serializedSize() < maxBytes) {
            return List.of(this);
        }
        int overhead =
                baseResponse.getSerializedSize() + CodedOutputStream.computeBoolSize(7, true);
        List<DirectWatchResponse> fragments = new ArrayList<>();
        int from = 0;
        long size = overhead;
        for (int index = 0; index < events.size(); index++) {
            int eventBytes = eventFieldSize(events.get(index));
            if (index > from && size + eventBytes >= maxBytes) {
                fragments.add(
                        new DirectWatchResponse(
                                baseResponse, true, events.subList(from, index), includePrevKv));
                from = index;
                size = overhead;
            }
            size += eventBytes;
        }
        fragments.add(
                new DirectWatchResponse(
                        baseResponse, false, events.subList(from, events.size()), includePrevKv));
        return fragments;
    }

    /** Returns the encoded size in bytes. */
    int serializedSize() {
        long size = baseResponse.getSerializedSize();
        if (fragment) {
            size += CodedOutputStream.computeBoolSize(7, true);
        }
        for (WatchEvent event : events) {
            size += eventFieldSize(event);
        }
        return Math.toIntExact(size);
    }

    private int eventFieldSize(WatchEvent event) {
        int size = eventSize(event);
        return CodedOutputStream.computeTagSize(11)
                + CodedOutputStream.computeUInt32SizeNoTag(size)
                + size;
    }

    private int eventSize(WatchEvent event) {
        int size = event.isDelete() ? CodedOutputStream.computeEnumSize(1, DELETE_EVENT_TYPE) : 0;
        size += bytesFieldSize(event.keyValue());
        byte[] prevKv = prevKv(event);
        return prevKv == null ? size : size + bytesFieldSize(prevKv);
    }

    private static int bytesFieldSize(byte[] bytes) {
        return KV_TAG_BYTES + CodedOutputStream.computeUInt32SizeNoTag(bytes.length) + bytes.length;
    }

    private byte @Nullable [] prevKv(WatchEvent event) {
        return includePrevKv ? event.previousKeyValue() : null;
    }

    private void writeTo(OutputStream out) throws IOException {
        CodedOutputStream codedOutput =
                CodedOutputStream.newInstance(out, Math.min(4096, serializedSize() + 16));
        baseResponse.writeTo(codedOutput);
        if (fragment) {
            codedOutput.writeBool(7, true);
        }
        for (WatchEvent event : events) {
            codedOutput.writeTag(11, 2);
            codedOutput.writeUInt32NoTag(eventSize(event));
            if (event.isDelete()) {
                codedOutput.writeEnum(1, DELETE_EVENT_TYPE);
            }
            codedOutput.writeByteArray(2, event.keyValue());
            byte[] prevKv = prevKv(event);
            if (prevKv != null) {
                codedOutput.writeByteArray(3, prevKv);
            }
        }
        codedOutput.flush();
    }

    /** A write-only marshaller; the server never parses responses. */
    static final class Marshaller implements MethodDescriptor.Marshaller<DirectWatchResponse> {
        @Override
        public InputStream stream(DirectWatchResponse response) {
            return new EncodingStream(response);
        }

        @Override
        public DirectWatchResponse parse(InputStream stream) {
            throw new UnsupportedOperationException("clients must parse WatchResponse");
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
