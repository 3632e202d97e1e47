package io.quorate.engine.node.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;

import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.ClusterProtocol;

import org.jspecify.annotations.Nullable;

import java.util.List;

/**
 * Encodes what protocol version 4 adds to an {@code InternalRaftRequest}, in fields that etcd does
 * not use:
 *
 * <pre>
 * 2004  repeated string  a logout: the user and the token ID
 * 2005  repeated varint  a logout: the token's expiry and the proposer's time
 * 2006  varint           present if a password is changed by its owner
 * </pre>
 */
public final class SelfServiceCodec {
    private static final int LOGOUT_NAMES_FIELD = 2004;
    private static final int LOGOUT_TIMES_FIELD = 2005;
    private static final int BY_OWNER_FIELD = 2006;

    /** The fields of a password change by its owner. */
    static final UnknownFieldSet BY_OWNER =
            UnknownFieldSet.newBuilder().mergeVarintField(BY_OWNER_FIELD, 1).build();

    private SelfServiceCodec() {}

    /** Returns the protocol version that a command requires because of these fields, or 0. */
    public static int requiredProtocol(Command command) {
        return command instanceof AuthCommand.Logout
                        || (command instanceof AuthCommand.UserChangePassword change
                                && change.byOwner())
                ? ClusterProtocol.SELF_SERVICE
                : ClusterProtocol.ETCD;
    }

    static boolean isByOwner(UnknownFieldSet fields) {
        return fields.hasField(BY_OWNER_FIELD);
    }

    static UnknownFieldSet encode(AuthCommand.Logout logout) {
        return UnknownFieldSet.newBuilder()
                .addField(
                        LOGOUT_NAMES_FIELD,
                        UnknownFieldSet.Field.newBuilder()
                                .addLengthDelimited(ByteString.copyFromUtf8(logout.user()))
                                .addLengthDelimited(ByteString.copyFromUtf8(logout.tokenId()))
                                .build())
                .addField(
                        LOGOUT_TIMES_FIELD,
                        UnknownFieldSet.Field.newBuilder()
                                .addVarint(logout.expiry())
                                .addVarint(logout.now())
                                .build())
                .build();
    }

    /** Returns the logout in the fields of a request, or null if they have none. */
    static AuthCommand.@Nullable Logout decodeLogout(UnknownFieldSet fields)
            throws InvalidProtocolBufferException {
        if (!fields.hasField(LOGOUT_NAMES_FIELD)) return null;
        List<ByteString> names = fields.getField(LOGOUT_NAMES_FIELD).getLengthDelimitedList();
        List<Long> times = fields.getField(LOGOUT_TIMES_FIELD).getVarintList();
        if (names.size() != 2 || times.size() != 2) {
            throw new InvalidProtocolBufferException("a logout is incomplete");
        }
        return new AuthCommand.Logout(
                names.get(0).toStringUtf8(),
                names.get(1).toStringUtf8(),
                times.get(0),
                times.get(1));
    }
}
