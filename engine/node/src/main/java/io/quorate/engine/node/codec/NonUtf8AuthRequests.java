package io.quorate.engine.node.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;

import io.quorate.api.proto.internal.InternalRaftRequest;
import io.quorate.api.proto.internal.RequestHeader;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.compat.UnknownEffectException;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;

/**
 * Requests about users and roles whose names are not UTF-8. Etcd 3.5 and 3.6 log them before they
 * look at the caller's rights, and protobuf for Java does not read them. A client without the role
 * root must not be able to stop our members so.
 */
final class NonUtf8AuthRequests {
    private NonUtf8AuthRequests() {}

    /**
     * Whether an entry that could not be read is such a request, and changes nothing on etcd.
     *
     * @throws UnknownEffectException when it is one, and may change users or roles
     */
    static boolean isNoOp(byte[] data, AuthState auth) throws InvalidProtocolBufferException {
        var request = UnknownFieldSet.parseFrom(data);
        if (request.asMap().keySet().stream().noneMatch(NonUtf8AuthRequests::isUserOrRoleField)) {
            return false;
        }
        if (request.hasField(InternalRaftRequest.AUTH_USER_GET_FIELD_NUMBER)
                || request.hasField(InternalRaftRequest.AUTH_ROLE_GET_FIELD_NUMBER)) {
            return true;
        }
        try {
            auth.requireRoot(caller(request));
        } catch (EtcdException permissionDenied) {
            return true;
        }
        throw new UnknownEffectException("a change of a user or role whose name is not UTF-8");
    }

    private static boolean isUserOrRoleField(int field) {
        return field >= InternalRaftRequest.AUTH_USER_ADD_FIELD_NUMBER
                && field <= InternalRaftRequest.AUTH_ROLE_REVOKE_PERMISSION_FIELD_NUMBER;
    }

    private static Caller caller(UnknownFieldSet request) throws InvalidProtocolBufferException {
        var field = request.getField(InternalRaftRequest.HEADER_FIELD_NUMBER);
        var header = RequestHeader.parseFrom(ByteString.copyFrom(field.getLengthDelimitedList()));
        return new Caller(header.getUsername(), header.getAuthRevision());
    }
}
