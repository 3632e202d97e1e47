package io.quorate.engine.node.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.proto.datadir.V2Request;
import io.quorate.api.proto.internal.Request;
import io.quorate.api.proto.memory.ParsedSize;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.UnsupportedEntryException;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.Member;

import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decodes entries that hold a bare v2 request. etcd 3.5 writes them even if the v2 API is disabled,
 * to publish member attributes and the cluster version.
 */
final class LegacyV2EntryDecoder {
    /**
     * The tag of the ID field, which etcd writes first. Newer requests have their ID in a header.
     */
    private static final byte ID_TAG = 0x08;

    private static final Set<String> METHODS = Set.of("PUT", "POST", "DELETE", "QGET", "SYNC");
    private static final Pattern ATTRIBUTES_PATH =
            Pattern.compile("/0/members/([0-9a-f]{1,16})/attributes");

    /** The heap that one byte of a JSON array of short strings can occupy once it is parsed. */
    private static final int JSON_INFLATION = 16;

    private LegacyV2EntryDecoder() {}

    /**
     * Returns the request in an entry, or empty if it is not a bare v2 request.
     *
     * @throws UnsupportedEntryException for a change to the cluster metadata that etcd 3.5 does not
     *     write
     */
    static Optional<CommandCodec.Request> decode(byte[] data)
            throws InvalidProtocolBufferException {
        if (data.length == 0 || data[0] != ID_TAG) return Optional.empty();
        V2Request request = V2Request.parseFrom(data);
        String method = request.getMethod().toStringUtf8();
        if (!METHODS.contains(method)) return Optional.empty();
        return Optional.of(
                method.equals("QGET")
                        ? CommandCodec.Request.NO_OP
                        : new CommandCodec.Request(
                                toCommand(sanitizeUtf8(request)), Caller.PREAUTHORIZED));
    }

    /** Returns whether {@link #decode} needs at most this much heap besides copies of the data. */
    static boolean fitsInMemory(byte[] data, long maxOverheadBytes) {
        if (data.length == 0 || data[0] != ID_TAG) return true;
        if (ParsedSize.estimate(V2Request.getDescriptor(), data) - data.length > maxOverheadBytes) {
            return false;
        }
        try {
            // Only the values of cluster metadata are parsed further.
            return (long) data.length * JSON_INFLATION <= maxOverheadBytes
                    || !V2Request.parseFrom(data)
                            .getPath()
                            .startsWith(ByteString.copyFromUtf8("/0/"));
        } catch (InvalidProtocolBufferException e) {
            // Decoding fails at the same point.
            return true;
        }
    }

    private static Command toCommand(Request request) {
        String path = request.getPath();
        if (!path.startsWith("/0/")) {
            return new Command.V2Write(V2CommandCodec.decode(request));
        }
        boolean isPut = request.getMethod().equals("PUT");
        if (isPut && path.equals("/0/version")) return new Command.ClusterVersion(request.getVal());
        Matcher matcher = ATTRIBUTES_PATH.matcher(path);
        if (!isPut || !matcher.matches()) {
            throw new UnsupportedEntryException(
                    request.getMethod() + " " + path + " of the v2 store");
        }
        Member attributes = MemberJson.read(request.getValBytes().toByteArray());
        return new Command.MemberAttributes(
                Long.parseUnsignedLong(matcher.group(1), 16),
                attributes.name(),
                attributes.clientUrls());
    }

    /** Replaces invalid UTF-8 with the replacement character, as etcd's own snapshots do. */
    private static Request sanitizeUtf8(V2Request request) throws InvalidProtocolBufferException {
        V2Request.Builder sanitized = request.toBuilder();
        sanitized.setPath(toValidUtf8(request.getPath()));
        sanitized.setValue(toValidUtf8(request.getValue()));
        sanitized.setPrevValue(toValidUtf8(request.getPrevValue()));
        return Request.parseFrom(sanitized.build().toByteString());
    }

    private static ByteString toValidUtf8(ByteString bytes) {
        return ByteString.copyFromUtf8(bytes.toStringUtf8());
    }
}
