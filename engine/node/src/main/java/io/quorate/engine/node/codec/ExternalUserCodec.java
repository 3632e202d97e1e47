package io.quorate.engine.node.codec;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.engine.node.codec.CommandCodec.Request;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.model.Caller;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Adds the roles of an external user to an entry (ADR 32). The following protobuf fields, which
 * etcd does not use, precede those of the {@code InternalRaftRequest} in this order:
 *
 * <pre>
 * 2000  varint           the required protocol version: at least 3
 * 2001  repeated string  the roles of the user in the header, or of the user who logs in
 * 2002  varint           in a login only: the end of the session, in seconds since the epoch
 * </pre>
 */
final class ExternalUserCodec {
    private static final int PROTOCOL_FIELD = 2000;
    private static final int ROLE_FIELD = 2001;
    private static final int EXPIRY_FIELD = 2002;

    // A tag is the field number followed by three bits for the wire type.
    private static final int PROTOCOL_TAG = PROTOCOL_FIELD << 3;
    private static final int ROLE_TAG = ROLE_FIELD << 3 | 2;
    private static final int EXPIRY_TAG = EXPIRY_FIELD << 3;

    /** Limits the memory for decoding. Far above what the authentication SPI allows. */
    private static final int MAX_ROLES = 1024;

    private ExternalUserCodec() {}

    /** Returns entry data with the fields that it needs: the same array if it needs none. */
    static byte[] addTo(byte[] data, Command command, Caller caller) {
        List<String> roles =
                command instanceof AuthCommand.ExternalLogin login
                        ? login.roles()
                        : caller.externalRoles();
        if (roles.isEmpty()) return data;
        int version = Math.max(ClusterProtocol.NATIVE, SelfServiceCodec.requiredProtocol(command));
        int size = CodedOutputStream.computeUInt32Size(PROTOCOL_FIELD, version) + data.length;
        for (String role : roles) size += CodedOutputStream.computeStringSize(ROLE_FIELD, role);
        if (command instanceof AuthCommand.ExternalLogin login) {
            size += CodedOutputStream.computeInt64Size(EXPIRY_FIELD, login.expiry());
        }
        byte[] entry = new byte[size];
        try {
            CodedOutputStream out = CodedOutputStream.newInstance(entry);
            out.writeUInt32(PROTOCOL_FIELD, version);
            for (String role : roles) out.writeString(ROLE_FIELD, role);
            if (command instanceof AuthCommand.ExternalLogin login) {
                out.writeInt64(EXPIRY_FIELD, login.expiry());
            }
            out.writeRawBytes(data);
        } catch (IOException e) {
            throw new AssertionError("the array has the computed size", e);
        }
        return entry;
    }

    /** Returns whether a tag belongs to one of the fields that precede a caller's request. */
    static boolean isCallerTag(int tag) {
        return tag == PROTOCOL_TAG || tag == ROLE_TAG;
    }

    /**
     * Completes a request with the fields of its entry.
     *
     * @param request the result of decoding {@code data} without these fields
     * @throws InvalidProtocolBufferException if the fields are malformed
     */
    static Request complete(Request request, byte[] data) throws InvalidProtocolBufferException {
        if (CommandCodec.requiredProtocol(data) < ClusterProtocol.NATIVE) return request;
        try {
            CodedInputStream in = CodedInputStream.newInstance(data);
            in.skipField(in.readTag());
            List<String> roles = new ArrayList<>();
            int tag = in.readTag();
            for (; tag == ROLE_TAG; tag = in.readTag()) {
                if (roles.size() == MAX_ROLES) {
                    throw new InvalidProtocolBufferException("an external user has too many roles");
                }
                roles.add(in.readStringRequireUtf8());
            }
            Caller caller = request.caller();
            if (tag != EXPIRY_TAG) {
                if (roles.isEmpty()) return request;
                return new Request(
                        request.command(), new Caller(caller.user(), caller.authRevision(), roles));
            }
            if (roles.isEmpty() || !(request.command() instanceof AuthCommand.Authenticate login)) {
                throw new InvalidProtocolBufferException("an external login is incomplete");
            }
            return new Request(
                    new AuthCommand.ExternalLogin(
                            login.user(), roles, in.readInt64(), login.tokenPrefix()),
                    caller);
        } catch (InvalidProtocolBufferException e) {
            throw e;
        } catch (IOException e) {
            throw new AssertionError("reading from a byte array cannot fail", e);
        }
    }
}
