package io.quorate.proxy.watch;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchResponse;

import java.io.IOException;
import java.util.Arrays;
import java.util.OptionalLong;

/**
 * A partially parsed watch response from a member.
 *
 * @param envelope the response without its events
 * @param events the serialized events
 */
record UpstreamWatchResponse(WatchResponse envelope, EncodedEvents events) {
    /**
     * Parses a response. The events must be the last field, where every protobuf library writes
     * them.
     *
     * @throws InvalidProtocolBufferException if the response is malformed
     */
    static UpstreamWatchResponse parse(byte[] message) throws InvalidProtocolBufferException {
        try {
            int envelopeEnd = 0;
            boolean hasEvents = false;
            CodedInputStream in = CodedInputStream.newInstance(message);
            while (!in.isAtEnd()) {
                int tag = in.readTag();
                in.skipField(tag);
                if (tag == EncodedEvents.EVENTS_TAG) {
                    hasEvents = true;
                } else if (hasEvents) {
                    throw new InvalidProtocolBufferException("events are not the last field");
                } else {
                    envelopeEnd = in.getTotalBytesRead();
                }
            }
            return new UpstreamWatchResponse(
                    WatchResponse.parser().parseFrom(message, 0, envelopeEnd),
                    hasEvents
                            ? EncodedEvents.of(
                                    Arrays.copyOfRange(message, envelopeEnd, message.length))
                            : EncodedEvents.NONE);
        } catch (InvalidProtocolBufferException e) {
            throw e;
        } catch (IOException e) {
            throw new InvalidProtocolBufferException(e);
        }
    }

    /** Returns the watch ID in the first bytes of a response, or empty if they do not show it. */
    static OptionalLong watchIdOf(byte[] head) {
        try {
            CodedInputStream in = CodedInputStream.newInstance(head);
            int envelopeEnd = 0;
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                if (tag == EncodedEvents.EVENTS_TAG) {
                    return OptionalLong.of(
                            WatchResponse.parser().parseFrom(head, 0, envelopeEnd).getWatchId());
                }
                in.skipField(tag);
                envelopeEnd = in.getTotalBytesRead();
            }
            return OptionalLong.empty();
        } catch (IOException truncated) {
            return OptionalLong.empty();
        }
    }

    ResponseHeader header() {
        return envelope.getHeader();
    }
}
