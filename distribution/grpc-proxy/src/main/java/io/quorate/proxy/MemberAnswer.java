package io.quorate.proxy;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchResponse;

import java.io.IOException;
import java.util.Arrays;

/**
 * An answer of a member on a watch stream.
 *
 * @param fields all but the events
 * @param events as they came
 */
record MemberAnswer(WatchResponse fields, WatchEvents events) {
    /**
     * Reads an answer. Events come last in it, as every protobuf library writes them.
     *
     * @throws InvalidProtocolBufferException for one that is malformed
     */
    static MemberAnswer parse(byte[] message) throws InvalidProtocolBufferException {
        try {
            int end = 0;
            boolean hasEvents = false;
            CodedInputStream in = CodedInputStream.newInstance(message);
            while (!in.isAtEnd()) {
                int tag = in.readTag();
                in.skipField(tag);
                if (tag == WatchEvents.TAG) {
                    hasEvents = true;
                } else if (hasEvents) {
                    throw new InvalidProtocolBufferException("events are not the last field");
                } else {
                    end = in.getTotalBytesRead();
                }
            }
            return new MemberAnswer(
                    WatchResponse.parser().parseFrom(message, 0, end),
                    hasEvents
                            ? WatchEvents.of(Arrays.copyOfRange(message, end, message.length))
                            : WatchEvents.NONE);
        } catch (InvalidProtocolBufferException e) {
            throw e;
        } catch (IOException e) {
            throw new InvalidProtocolBufferException(e);
        }
    }

    ResponseHeader header() {
        return fields.getHeader();
    }

    /** Of the store of the member, when it answered. */
    long revision() {
        return fields.getHeader().getRevision();
    }
}
