package io.quorate.proxy.kv;

import com.google.protobuf.CodedInputStream;

import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.proxy.upstream.MessageTranslation;
import io.quorate.proxy.upstream.UnaryCall;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Sees to serializable reads not going back in time although each may be answered by another
 * member: one that is behind what this proxy has seen is asked again, at the next one, and at last
 * of all members together ({@code --experimental-serializable-ordering}). Any thread.
 */
public final class MonotonicReads {
    private final AtomicLong highestRevision = new AtomicLong();

    /** Remembers how far the cluster was when it answered. */
    public UnaryCall trackRevision(UnaryCall next) {
        return (request, caller) -> {
            byte[] response = next.invoke(request, caller);
            highestRevision.accumulateAndGet(revision(response), Math::max);
            return response;
        };
    }

    /**
     * Range.
     *
     * @param attempts how often to ask single members
     */
    public UnaryCall enforce(UnaryCall next, int attempts) {
        UnaryCall tracked = trackRevision(next);
        return (message, caller) -> {
            RangeRequest request = MessageTranslation.parse(RangeRequest.parser(), message);
            if (request.getSerializable()) {
                for (int i = 0; i < attempts; i++) {
                    long minRevision = highestRevision.get();
                    byte[] response = tracked.invoke(message, caller);
                    if (revision(response) >= minRevision) {
                        return response;
                    }
                }
            }
            return tracked.invoke(
                    request.toBuilder().setSerializable(false).build().toByteArray(), caller);
        };
    }

    /** Every answer begins with a header. */
    private static long revision(byte[] response) {
        try {
            CodedInputStream in = CodedInputStream.newInstance(response);
            return in.readTag() == 0
                    ? 0
                    : ResponseHeader.parseFrom(in.readByteArray()).getRevision();
        } catch (IOException e) {
            return 0; // the client will find out
        }
    }
}
