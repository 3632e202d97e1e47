package io.quorate.api.gateway;

import io.grpc.StatusException;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.json.JsonException;
import io.quorate.api.json.JsonValueScanner;

/**
 * Splits an open-ended request body into messages. It reserves memory only while it holds a large
 * message, so small ones, such as lease renewals, never wait. Not thread-safe.
 */
final class RequestStreamReader<ReqT> {

    /** The memory that a request may use without a reservation. */
    static final int FREE_BYTES = 2 << 10;

    /** Input is buffered in slices, so that a burst of small messages needs no reservation. */
    private static final int MIN_SLICE_BYTES = 256;

    /** Receives the messages. */
    interface Sink<ReqT> {
        /** Returns false if further input is to be ignored. */
        boolean acceptsRequests();

        /**
         * Takes a message. Returns once the queued messages need at most {@link #FREE_BYTES}.
         *
         * @param parsedBytes the heap that the message occupies
         */
        void enqueue(ReqT message, long parsedBytes);
    }

    private final GatewayMethod<ReqT, ?> method;
    private final HttpResponseWriter response;
    private final Sink<ReqT> sink;
    private JsonValueScanner scanner = new JsonValueScanner();
    private long reservedBytes = FREE_BYTES;
    private long parsedBytes;

    /** The size of the only request of a server-streaming call, which the service keeps. */
    private long retainedBytes;

    RequestStreamReader(
            GatewayMethod<ReqT, ?> method, HttpResponseWriter response, Sink<ReqT> sink) {
        this.method = method;
        this.response = response;
        this.sink = sink;
    }

    /**
     * Reads the next bytes of the body. Blocks while the sink or the memory budget is full.
     *
     * @throws StatusException RESOURCE_EXHAUSTED for an oversized message, or on overload
     */
    void read(byte[] bytes, int offset, int length) throws JsonException, StatusException {
        for (int end = offset + length; offset < end && sink.acceptsRequests(); ) {
            int slice = Math.min(end - offset, Math.max(MIN_SLICE_BYTES, scanner.bufferedBytes()));
            long neededBytes = bytesFor(scanner.bufferedBytes() + slice);
            if (neededBytes > reservedBytes && !reserve(2 * neededBytes)) {
                throw GatewayMethod.OVERLOADED.asException();
            }
            scanner.add(bytes, offset, slice);
            offset += slice;
            parseMessages();
            if (scanner.bufferedBytes() > method.jsonLimit().maxBytes()) {
                throw GatewayMethod.messageTooLarge(
                        scanner.bufferedBytes(), method.maxRequestBytes());
            }
        }
    }

    /** Reads the end of the body. */
    void readEnd() throws JsonException, StatusException {
        scanner.endOfInput();
        parseMessages();
    }

    /** Releases the buffered input and its reservation. */
    void discard() {
        scanner = new JsonValueScanner();
        shrink();
    }

    private void parseMessages() throws JsonException, StatusException {
        boolean parsed = false;
        while (sink.acceptsRequests() && scanner.next()) {
            ReqT message = method.parseRequest(scanner, this::reserveParsed);
            sink.enqueue(message, parsedBytes);
            if (method.type().clientSendsOneMessage()) retainRequest();
            parsed = true;
        }
        if (!sink.acceptsRequests()) {
            discard();
        } else if (parsed || scanner.bufferedBytes() == 0) {
            shrink();
        }
    }

    private void retainRequest() throws StatusException {
        retainedBytes = parsedBytes;
        discard();
        if (!response.retainRequestBytes()) throw GatewayMethod.OVERLOADED.asException();
    }

    private boolean reserveParsed(long bytes) {
        parsedBytes = bytes;
        return bytes <= reservedBytes || reserve(bytes);
    }

    private void shrink() {
        long neededBytes = Math.max(FREE_BYTES, retainedBytes + bytesFor(scanner.bufferedBytes()));
        if (neededBytes < reservedBytes) {
            scanner.trim();
            reserve(neededBytes);
        }
    }

    private boolean reserve(long bytes) {
        reservedBytes = bytes;
        return response.reserveRequestBytes(bytes > FREE_BYTES ? bytes : 0);
    }

    private long bytesFor(long jsonBytes) {
        return jsonBytes * method.jsonLimit().expansion();
    }
}
