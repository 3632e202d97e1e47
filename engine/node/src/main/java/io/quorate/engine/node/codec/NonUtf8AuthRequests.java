package io.quorate.engine.node.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Empty;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;

import io.quorate.api.proto.internal.InternalRaftRequest;
import io.quorate.api.proto.internal.RequestHeader;
import io.quorate.api.proto.memory.ParsedSize;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.compat.UnsupportedEntryException;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;

/**
 * Handles user and role requests whose names are not valid UTF-8, which protobuf-java cannot parse.
 * etcd 3.5 and 3.6 replicate such requests before checking permissions, and a client without the
 * root role must not be able to stop Quorate members by sending one.
 */
final class NonUtf8AuthRequests {
    /** Far above the overhead of an entry of etcd, which has at most three top-level fields. */
    private static final long MAX_OVERHEAD_BYTES = 1 << 20;

    private NonUtf8AuthRequests() {}

    /**
     * Returns whether an unparsable entry is a user or role request that has no effect in etcd.
     *
     * @throws UnsupportedEntryException if the entry is a request that may change users or roles
     */
    static boolean isNoOp(byte[] data, AuthState auth) throws InvalidProtocolBufferException {
        if (ParsedSize.estimate(Empty.getDescriptor(), data) - data.length > MAX_OVERHEAD_BYTES) {
            return false;
        }
        var request = UnknownFieldSet.parseFrom(data);
        if (request.asMap().keySet().stream().noneMatch(NonUtf8AuthRequests::isUserOrRoleField)) {
            return false;
        }
        if (request.hasField(InternalRaftRequest.AUTH_USER_GET_FIELD_NUMBER)
                || request.hasField(InternalRaftRequest.AUTH_ROLE_GET_FIELD_NUMBER)) {
            return true;
        }
        try {
            auth.requireRoot(parseCaller(request));
        } catch (EtcdException permissionDenied) {
            return true;
        }
        throw new UnsupportedEntryException("a change of a user or role whose name is not UTF-8");
    }

    private static boolean isUserOrRoleField(int field) {
        return field >= InternalRaftRequest.AUTH_USER_ADD_FIELD_NUMBER
                && field <= InternalRaftRequest.AUTH_ROLE_REVOKE_PERMISSION_FIELD_NUMBER;
    }

    private static Caller parseCaller(UnknownFieldSet request)
            throws InvalidProtocolBufferException {
        var field = request.getField(InternalRaftRequest.HEADER_FIELD_NUMBER);
        var header =
                DiscardUnknownFieldsParser.wrap(RequestHeader.parser())
                        .parseFrom(ByteString.copyFrom(field.getLengthDelimitedList()));
        return new Caller(header.getUsername(), header.getAuthRevision());
    }
}
