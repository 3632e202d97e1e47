package io.quorate.proxy.kv;

import com.google.protobuf.CodedInputStream;

import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.proxy.upstream.MessageTranslation;
import io.quorate.proxy.upstream.UnaryCall;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps serializable reads monotonic across members ({@code --experimental-serializable-ordering}).
 * If a response is older than the highest revision that this proxy has seen, the read is retried on
 * the next member, and finally as a linearizable read. Thread-safe.
 */
public final class MonotonicReads {
    private final AtomicLong highestRevision = new AtomicLong();

    /** Decorates a call so that it records the revision of each response. */
    public UnaryCall trackRevision(UnaryCall next) {
        return (request, caller) -> {
            byte[] response = next.invoke(request, caller);
            highestRevision.accumulateAndGet(parseRevision(response), Math::max);
            return response;
        };
    }

    /**
     * Decorates the Range RPC.
     *
     * @param attempts the number of serializable attempts before falling back to a linearizable
     *     read
     */
    public UnaryCall enforceMonotonicity(UnaryCall next, int attempts) {
        UnaryCall trackedCall = trackRevision(next);
        return (message, caller) -> {
            RangeRequest request = MessageTranslation.parse(RangeRequest.parser(), message);
            if (request.getSerializable()) {
                for (int i = 0; i < attempts; i++) {
                    long minRevision = highestRevision.get();
                    byte[] response = trackedCall.invoke(message, caller);
                    if (parseRevision(response) >= minRevision) {
                        return response;
                    }
                }
            }
            return trackedCall.invoke(
                    request.toBuilder().setSerializable(false).build().toByteArray(), caller);
        };
    }

    /** Reads the revision from the header, which is the first field of every response. */
    private static long parseRevision(byte[] response) {
        try {
            CodedInputStream in = CodedInputStream.newInstance(response);
            return in.readTag() == 0
                    ? 0
                    : ResponseHeader.parseFrom(in.readByteArray()).getRevision();
        } catch (IOException e) {
            return 0; // the client will report the malformed response
        }
    }
}
