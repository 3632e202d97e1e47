package io.quorate.engine.node;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;

import io.quorate.api.proto.internal.InternalRaftRequest;
import io.quorate.api.proto.internal.RequestHeader;
import io.quorate.engine.state.AuthState;
import io.quorate.engine.state.Caller;
import io.quorate.engine.state.EtcdException;
import io.quorate.engine.state.UnknownEffectException;

/**
 * Requests about users and roles whose names are not UTF-8. Etcd 3.5 and 3.6 log them before they
 * look at the caller's rights, and protobuf for Java does not read them. A client without the role
 * root must not be able to stop our members so.
 */
final class UnreadableNames {
    private UnreadableNames() {}

    /**
     * Whether an entry that could not be read is such a request, and changes nothing on etcd.
     *
     * @throws UnknownEffectException when it is one, and may change users or roles
     */
    static boolean changesNothing(byte[] data, AuthState auth)
            throws InvalidProtocolBufferException {
        var request = UnknownFieldSet.parseFrom(data);
        if (request.asMap().keySet().stream().noneMatch(UnreadableNames::isAboutUsersOrRoles)) {
            return false;
        }
        if (request.hasField(InternalRaftRequest.AUTH_USER_GET_FIELD_NUMBER)
                || request.hasField(InternalRaftRequest.AUTH_ROLE_GET_FIELD_NUMBER)) {
            return true;
        }
        try {
            auth.requireRoot(caller(request));
        } catch (EtcdException refusedByAll) {
            return true;
        }
        throw new UnknownEffectException("a change of a user or role whose name is not UTF-8");
    }

    private static boolean isAboutUsersOrRoles(int field) {
        return field >= InternalRaftRequest.AUTH_USER_ADD_FIELD_NUMBER
                && field <= InternalRaftRequest.AUTH_ROLE_REVOKE_PERMISSION_FIELD_NUMBER;
    }

    private static Caller caller(UnknownFieldSet request) throws InvalidProtocolBufferException {
        var field = request.getField(InternalRaftRequest.HEADER_FIELD_NUMBER);
        var header = RequestHeader.parseFrom(ByteString.copyFrom(field.getLengthDelimitedList()));
        return new Caller(header.getUsername(), header.getAuthRevision());
    }
}
