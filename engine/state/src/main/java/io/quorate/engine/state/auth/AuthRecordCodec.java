package io.quorate.engine.state.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;

import io.quorate.api.proto.datadir.StoredUser;
import io.quorate.engine.state.model.Permission;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.StorageException;

import java.nio.charset.StandardCharsets;

/**
 * Encodes users and roles as etcd stores them, keyed by name: as {@code authpb.User} (name 1,
 * password 2, roles 3, options 4 with no_password 1) and {@code authpb.Role} (name 1, keyPermission
 * 2 with permType 1, key 2, range_end 3). Unknown fields are rejected, because this server would
 * drop them when it rewrites the record.
 */
final class AuthRecordCodec {
    private static final String USERS_KEYSPACE = "authUsers";
    private static final String ROLES_KEYSPACE = "authRoles";

    private AuthRecordCodec() {}

    static byte[] encode(User user) {
        StoredUser.Builder proto =
                StoredUser.newBuilder()
                        .setName(ByteString.copyFromUtf8(user.name()))
                        .setPassword(ByteString.copyFrom(user.password()));
        for (String role : user.roles()) proto.addRoles(ByteString.copyFromUtf8(role));
        if (user.hasOptions()) proto.getOptionsBuilder().setNoPassword(user.noPassword());
        return proto.build().toByteArray();
    }

    static byte[] encode(Role role) {
        var proto = io.quorate.api.proto.auth.Role.newBuilder();
        proto.setName(ByteString.copyFromUtf8(role.name()));
        for (Permission permission : role.permissions()) {
            proto.addKeyPermissionBuilder()
                    .setPermTypeValue(permission.type())
                    .setKey(ByteString.copyFrom(permission.key()))
                    .setRangeEnd(ByteString.copyFrom(permission.rangeEnd()));
        }
        return proto.build().toByteArray();
    }

    /**
     * Decodes a user.
     *
     * @throws StorageException.CorruptionException if the record is not an {@code authpb.User}
     */
    static User decodeUser(byte[] record) {
        StoredUser proto = parse(StoredUser.parser(), record, USERS_KEYSPACE);
        rejectUnknownFields(proto.getOptions(), USERS_KEYSPACE);
        return new User(
                proto.getName().toStringUtf8(),
                proto.getPassword().toByteArray(),
                proto.getRolesList().stream().map(ByteString::toStringUtf8).toList(),
                proto.hasOptions(),
                proto.getOptions().getNoPassword());
    }

    /**
     * Decodes a role.
     *
     * @throws StorageException.CorruptionException if the record is not an {@code authpb.Role}
     */
    static Role decodeRole(byte[] record) {
        var proto = parse(io.quorate.api.proto.auth.Role.parser(), record, ROLES_KEYSPACE);
        return new Role(
                proto.getName().toStringUtf8(),
                proto.getKeyPermissionList().stream()
                        .map(AuthRecordCodec::decodePermission)
                        .toList());
    }

    private static Permission decodePermission(io.quorate.api.proto.auth.Permission proto) {
        rejectUnknownFields(proto, ROLES_KEYSPACE);
        return new Permission(
                proto.getPermTypeValue(),
                proto.getKey().toByteArray(),
                proto.getRangeEnd().toByteArray());
    }

    static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static <M extends Message> M parse(Parser<M> parser, byte[] record, String keyspace) {
        try {
            M message = parser.parseFrom(record);
            rejectUnknownFields(message, keyspace);
            return message;
        } catch (InvalidProtocolBufferException e) {
            throw malformedRecordException(keyspace);
        }
    }

    private static void rejectUnknownFields(Message message, String keyspace) {
        if (!message.getUnknownFields().isEmpty()) throw malformedRecordException(keyspace);
    }

    private static StorageException malformedRecordException(String keyspace) {
        return Keyspaces.corruption(
                "keyspace " + keyspace + ": a record is not a valid etcd 3.7 user or role");
    }
}
