package io.quorate.engine.tracing;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

import java.io.IOException;

/** Thrown if a collector has accepted only some spans of a request (OTLP, "Partial Success"). */
final class PartialRejectionException extends IOException {
    private static final long serialVersionUID = 1;

    // The field numbers of ExportTraceServiceResponse and ExportTracePartialSuccess.
    private static final int PARTIAL_SUCCESS = 1;
    private static final int REJECTED_SPANS = 1;
    private static final int ERROR_MESSAGE = 2;

    final long rejectedSpans;

    private PartialRejectionException(long rejectedSpans, String reason) {
        super("the collector rejected " + rejectedSpans + " spans: " + reason);
        this.rejectedSpans = rejectedSpans;
    }

    /**
     * Checks an encoded {@code ExportTraceServiceResponse}.
     *
     * @throws IOException if it is malformed, or reports rejected spans
     */
    static void check(byte[] response) throws IOException {
        var result =
                UnknownFieldSet.parseFrom(
                        bytes(UnknownFieldSet.parseFrom(response), PARTIAL_SUCCESS));
        for (long spans : result.getField(REJECTED_SPANS).getVarintList()) {
            if (spans > 0) {
                throw new PartialRejectionException(
                        spans, bytes(result, ERROR_MESSAGE).toStringUtf8());
            }
        }
    }

    private static ByteString bytes(UnknownFieldSet message, int field) {
        return ByteString.copyFrom(message.getField(field).getLengthDelimitedList());
    }
}
