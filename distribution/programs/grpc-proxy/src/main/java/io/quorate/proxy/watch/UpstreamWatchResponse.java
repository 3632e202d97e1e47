package io.quorate.proxy.watch;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchResponse;

import java.io.IOException;
import java.util.Arrays;

/**
 * An answer of a member on a watch stream.
 *
 * @param envelope all but the events
 * @param events as they came
 */
record UpstreamWatchResponse(WatchResponse envelope, EncodedEvents events) {
    /**
     * Reads an answer. Events come last in it, as every protobuf library writes them.
     *
     * @throws InvalidProtocolBufferException for one that is malformed
     */
    static UpstreamWatchResponse parse(byte[] message) throws InvalidProtocolBufferException {
        try {
            int end = 0;
            boolean hasEvents = false;
            CodedInputStream in = CodedInputStream.newInstance(message);
            while (!in.isAtEnd()) {
                int tag = in.readTag();
                in.skipField(tag);
                if (tag == EncodedEvents.TAG) {
                    hasEvents = true;
                } else if (hasEvents) {
                    throw new InvalidProtocolBufferException("events are not the last field");
                } else {
                    end = in.getTotalBytesRead();
                }
            }
            return new UpstreamWatchResponse(
                    WatchResponse.parser().parseFrom(message, 0, end),
                    hasEvents
                            ? EncodedEvents.of(Arrays.copyOfRange(message, end, message.length))
                            : EncodedEvents.NONE);
        } catch (InvalidProtocolBufferException e) {
            throw e;
        } catch (IOException e) {
            throw new InvalidProtocolBufferException(e);
        }
    }

    ResponseHeader header() {
        return envelope.getHeader();
    }

    /** Of the store of the member, when it answered. */
    long revision() {
        return envelope.getHeader().getRevision();
    }
}
