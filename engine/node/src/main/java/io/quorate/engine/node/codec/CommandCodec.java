package io.quorate.engine.node.codec;

import static io.quorate.engine.state.model.UnknownFields.discard;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;

import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AuthDisableRequest;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthRoleListRequest;
import io.quorate.api.proto.AuthStatusRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserChangePasswordRequest;
import io.quorate.api.proto.AuthUserListRequest;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.internal.InternalAuthenticateRequest;
import io.quorate.api.proto.internal.InternalRaftRequest;
import io.quorate.api.proto.internal.RequestHeader;
import io.quorate.api.proto.membership.Attributes;
import io.quorate.api.proto.membership.ClusterMemberAttrSetRequest;
import io.quorate.api.proto.membership.ClusterVersionSetRequest;
import io.quorate.api.proto.membership.DowngradeInfoSetRequest;
import io.quorate.api.proto.memory.ParsedSize;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.compat.UnsupportedEntryException;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.v2store.V2Command;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Encodes commands as log entry data in etcd's {@code InternalRaftRequest} format, so that etcd's
 * tools can read the log. Membership changes have their own entry type; see {@link
 * MembershipChangeCodec}.
 */
public final class CommandCodec {

    /**
     * Maximum nesting of protobuf messages in an entry; a nested transaction takes two levels.
     * Protobuf's default of 100 is too low for two reasons: a request at that limit is one level
     * deeper once it is wrapped in an entry, and etcd by default replicates 128 nested
     * transactions.
     */
    static final int MAX_MESSAGE_DEPTH = 512;

    /** An entry whose parsed form would exceed its size by more than this is decoded lazily. */
    private static final long MAX_EAGER_OVERHEAD_BYTES = 4 << 20;

    /** An entry of this size cannot exceed that limit by much, so it needs no estimate. */
    private static final int SMALL_ENTRY_BYTES = 16 << 10;

    /** {@link ParsedSize} ignores deeper messages, so the worst case is assumed for them. */
    private static final int MAX_ESTIMATED_DEPTH = 100;

    private static final int MAX_OVERHEAD_PER_BYTE = 192;

    private static final int HEADER_TAG =
            LazyTxnDecoder.tag(InternalRaftRequest.HEADER_FIELD_NUMBER);
    private static final int TXN_TAG = LazyTxnDecoder.tag(InternalRaftRequest.TXN_FIELD_NUMBER);

    /** The deepest nesting of transactions that {@link #decode} accepts. */
    public static final int MAX_TXN_DEPTH = (MAX_MESSAGE_DEPTH - 1) / 2;

    /**
     * The tag of varint field 2000, which etcd does not use. An entry that etcd must not apply
     * begins with this tag and one byte for the protocol version that it requires.
     */
    private static final byte[] REQUIRED_PROTOCOL_TAG = {(byte) 0x80, 0x7d};

    /** The field of a {@code ClusterVersionSetRequest} that sets the protocol version. */
    private static final int PROTOCOL_VERSION_FIELD = 2000;

    private CommandCodec() {}

    /** A decoded command and the caller that issued it. */
    public record Request(@Nullable Command command, Caller caller) {
        /**
         * A request without effect, such as a read that etcd replicates through its log. Its
         * command is null.
         */
        static final Request NO_OP = new Request(null, Caller.ANONYMOUS);

        public boolean hasEffect() {
            return command != null;
        }

        /** Returns the command of a request that {@linkplain #hasEffect has an effect}. */
        public Command requireCommand() {
            return requireNonNull(command);
        }
    }

    /** Encodes a command as entry data, without the unknown fields of its messages. */
    public static byte[] encode(long requestId, Command command, Caller caller) {
        InternalRaftRequest.Builder request =
                InternalRaftRequest.newBuilder()
                        .setHeader(
                                RequestHeader.newBuilder()
                                        .setID(requestId)
                                        .setUsername(caller.user())
                                        .setAuthRevision(caller.authRevision()));
        switch (command) {
            case Command.Put(var put) -> request.setPut(discard(put));
            case Command.DeleteRange(var delete) -> request.setDeleteRange(discard(delete));
            case Command.Txn txn -> request.setTxn(encode(txn));
            case Command.Compact(var compact) -> request.setCompaction(discard(compact));
            case Command.BeginRestore _ -> request.setUnknownFields(RestoreCodec.BEGIN);
            case Command.CompleteRestore restore ->
                    request.setUnknownFields(RestoreCodec.encode(restore));
            case Command.LeaseGrant(var grant) -> request.setLeaseGrant(discard(grant));
            case Command.LeaseRevoke(var revoke) -> request.setLeaseRevoke(discard(revoke));
            case Command.LeaseCheckpoint(var checkpoint) -> request.setLeaseCheckpoint(checkpoint);
            case Command.MemberAttributes(var id, var name, var clientUrls) ->
                    request.setClusterMemberAttrSet(
                            ClusterMemberAttrSetRequest.newBuilder()
                                    .setMemberID(id)
                                    .setMemberAttributes(
                                            Attributes.newBuilder()
                                                    .setName(name)
                                                    .addAllClientUrls(clientUrls)));
            case Command.ClusterVersion version -> request.setClusterVersionSet(encode(version));
            case Command.RaiseAlarm(Alarm alarm) ->
                    request.setAlarm(encode(AlarmRequest.AlarmAction.ACTIVATE, alarm));
            case Command.ClearAlarm(Alarm alarm) ->
                    request.setAlarm(encode(AlarmRequest.AlarmAction.DEACTIVATE, alarm));
            case Command.Downgrade(DowngradeInfo info) ->
                    request.setDowngradeInfoSet(
                            DowngradeInfoSetRequest.newBuilder()
                                    .setEnabled(info.enabled())
                                    .setVer(info.targetVersion()));
            case Command.V2Write(V2Command change) -> request.setV2(V2CommandCodec.encode(change));
            case AuthCommand auth -> encode(auth, request);
            case Command.MemberAdd add -> throw unexpectedMembershipChange(add);
            case Command.MemberRemove remove -> throw unexpectedMembershipChange(remove);
            case Command.MemberUpdate update -> throw unexpectedMembershipChange(update);
            case Command.MemberPromote promote -> throw unexpectedMembershipChange(promote);
        }
        byte[] data = request.build().toByteArray();
        if (command instanceof Command.ClusterVersion(var _, OptionalInt protocolVersion)
                && protocolVersion.isPresent()) {
            return withRequiredProtocol(
                    data, Math.max(ClusterProtocol.NATIVE, protocolVersion.getAsInt()));
        }
        if (RestoreCodec.isRestore(command)) {
            return withRequiredProtocol(data, ClusterProtocol.NATIVE);
        }
        return withRequiredProtocol(
                ExternalUserCodec.addTo(data, command, caller),
                SelfServiceCodec.requiredProtocol(command));
    }

    private static void encode(AuthCommand command, InternalRaftRequest.Builder request) {
        switch (command) {
            case AuthCommand.Enable _ ->
                    request.setAuthEnable(AuthEnableRequest.getDefaultInstance());
            case AuthCommand.Disable _ ->
                    request.setAuthDisable(AuthDisableRequest.getDefaultInstance());
            case AuthCommand.Status _ ->
                    request.setAuthStatus(AuthStatusRequest.getDefaultInstance());
            case AuthCommand.UserList _ ->
                    request.setAuthUserList(AuthUserListRequest.getDefaultInstance());
            case AuthCommand.RoleList _ ->
                    request.setAuthRoleList(AuthRoleListRequest.getDefaultInstance());
            case AuthCommand.Authenticate(var user, var prefix) ->
                    request.setAuthenticate(
                            InternalAuthenticateRequest.newBuilder()
                                    .setName(user)
                                    .setSimpleToken(prefix));
            // ExternalUserCodec encodes the other components.
            case AuthCommand.ExternalLogin login ->
                    encode(
                            new AuthCommand.Authenticate(login.user(), login.tokenPrefix()),
                            request);
            case AuthCommand.UserDelete(var message) -> request.setAuthUserDelete(discard(message));
            case AuthCommand.UserGrantRole(var message) ->
                    request.setAuthUserGrantRole(discard(message));
            case AuthCommand.UserRevokeRole(var message) ->
                    request.setAuthUserRevokeRole(discard(message));
            case AuthCommand.UserGet(var message) -> request.setAuthUserGet(discard(message));
            case AuthCommand.UserAdd(var message) -> request.setAuthUserAdd(discard(message));
            case AuthCommand.UserChangePassword(var message, boolean byOwner) -> {
                request.setAuthUserChangePassword(discard(message));
                if (byOwner) request.setUnknownFields(SelfServiceCodec.BY_OWNER);
            }
            case AuthCommand.Logout logout ->
                    request.setUnknownFields(SelfServiceCodec.encode(logout));
            case AuthCommand.RoleAdd(var message) -> request.setAuthRoleAdd(discard(message));
            case AuthCommand.RoleDelete(var message) -> request.setAuthRoleDelete(discard(message));
            case AuthCommand.RoleGet(var message) -> request.setAuthRoleGet(discard(message));
            case AuthCommand.RoleRevokePermission(var message) ->
                    request.setAuthRoleRevokePermission(discard(message));
            case AuthCommand.RoleGrantPermission(var message) -> {
                var grant = discard(message).toBuilder();
                if (message.hasPerm()) grant.setPerm(discard(message.getPerm()));
                request.setAuthRoleGrantPermission(grant);
            }
        }
    }

    /** Returns entry data that requires at least a cluster protocol version, from 0 to 127. */
    public static byte[] withRequiredProtocol(byte[] data, int version) {
        if (requiredProtocol(data) >= version) return data;
        return ByteBuffer.allocate(REQUIRED_PROTOCOL_TAG.length + 1 + data.length)
                .put(REQUIRED_PROTOCOL_TAG)
                .put((byte) version)
                .put(data)
                .array();
    }

    /**
     * Returns the cluster protocol version that a member must support to receive a normal entry.
     * Takes constant time.
     *
     * @return 0 if etcd may receive the entry
     */
    public static int requiredProtocol(byte[] data) {
        boolean hasTag =
                data.length > REQUIRED_PROTOCOL_TAG.length
                        && data[0] == REQUIRED_PROTOCOL_TAG[0]
                        && data[1] == REQUIRED_PROTOCOL_TAG[1];
        return hasTag
                ? Byte.toUnsignedInt(data[REQUIRED_PROTOCOL_TAG.length])
                : ClusterProtocol.ETCD;
    }

    private static ClusterVersionSetRequest encode(Command.ClusterVersion command) {
        var extensions = UnknownFieldSet.newBuilder();
        command.protocolVersion()
                .ifPresent(version -> extensions.mergeVarintField(PROTOCOL_VERSION_FIELD, version));
        return ClusterVersionSetRequest.newBuilder()
                .setVer(command.version())
                .setUnknownFields(extensions.build())
                .build();
    }

    private static Command decode(ClusterVersionSetRequest request) {
        List<Long> values =
                request.getUnknownFields().getField(PROTOCOL_VERSION_FIELD).getVarintList();
        if (values.isEmpty()) return new Command.ClusterVersion(request.getVer());
        long version = values.getLast();
        if (version < 0 || version > ClusterProtocol.LATEST) {
            throw new UnsupportedEntryException("the cluster protocol version " + version);
        }
        // A log can have passed through version 2, all of whose entries have the same effect at 3.
        int supported =
                version == ClusterProtocol.ETCD
                        ? ClusterProtocol.ETCD
                        : Math.max((int) version, ClusterProtocol.NATIVE);
        return new Command.ClusterVersion(request.getVer(), OptionalInt.of(supported));
    }

    private static IllegalArgumentException unexpectedMembershipChange(Command change) {
        return new IllegalArgumentException(
                "a membership change must be encoded as a ConfChange: " + change);
    }

    /**
     * Returns the request ID without decoding the rest of the entry, or 0 if there is none.
     *
     * @throws InvalidProtocolBufferException if the data is malformed
     */
    public static long requestId(byte[] data) throws InvalidProtocolBufferException {
        return nestedId(data, InternalRaftRequest.HEADER_FIELD_NUMBER);
    }

    /**
     * Returns the ID of the lease that an entry revokes, without decoding the rest of it. Returns 0
     * for other requests and for malformed data.
     */
    public static long revokedLeaseId(byte[] data) {
        try {
            return nestedId(data, InternalRaftRequest.LEASE_REVOKE_FIELD_NUMBER);
        } catch (InvalidProtocolBufferException e) {
            return 0;
        }
    }

    /**
     * Returns the offset of the token prefix in a login entry, without decoding the rest of it.
     *
     * @return empty for other requests, for a prefix of another length, and for malformed data
     */
    public static OptionalInt findTokenPrefix(byte[] data, int length) {
        try {
            CodedInputStream in = CodedInputStream.newInstance(data);
            boolean found =
                    enterField(in, InternalRaftRequest.AUTHENTICATE_FIELD_NUMBER)
                            && enterField(in, InternalAuthenticateRequest.SIMPLE_TOKEN_FIELD_NUMBER)
                            && in.getBytesUntilLimit() == length;
            return found ? OptionalInt.of(in.getTotalBytesRead()) : OptionalInt.empty();
        } catch (IOException malformed) {
            return OptionalInt.empty();
        }
    }

    /** Limits a stream to the content of a length-delimited field, if it has that field. */
    private static boolean enterField(CodedInputStream in, int fieldNumber) throws IOException {
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag == LazyTxnDecoder.tag(fieldNumber)) {
                var _ = in.pushLimit(in.readRawVarint32());
                return true;
            }
            LazyTxnDecoder.skipField(in, tag);
        }
        return false;
    }

    /** Returns the ID in a header or a revocation, which is field 1 of both, or 0. */
    private static long nestedId(byte[] data, int fieldNumber)
            throws InvalidProtocolBufferException {
        try {
            CodedInputStream in = CodedInputStream.newInstance(data);
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                if (WireFormat.getTagFieldNumber(tag) == fieldNumber) {
                    in.readRawVarint32();
                    return readId(in);
                }
                in.skipField(tag);
            }
            return 0;
        } catch (InvalidProtocolBufferException e) {
            throw e;
        } catch (IOException e) {
            throw new AssertionError("reading from a byte array cannot fail", e);
        }
    }

    private static long readId(CodedInputStream in) throws IOException {
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (WireFormat.getTagFieldNumber(tag) == RequestHeader.ID_FIELD_NUMBER) {
                return in.readUInt64();
            }
            in.skipField(tag);
        }
        return 0;
    }

    /**
     * Decodes entry data.
     *
     * @throws InvalidProtocolBufferException if the data is malformed
     * @throws IllegalArgumentException if the request type is unsupported
     */
    public static Request decode(byte[] data) throws InvalidProtocolBufferException {
        return decode(data, false);
    }

    /**
     * Decodes entry data like {@link #decode(byte[])}.
     *
     * @param mixedCluster whether etcd members apply the entry too
     */
    static Request decode(byte[] data, boolean mixedCluster) throws InvalidProtocolBufferException {
        Optional<Request> legacyRequest = LegacyV2EntryDecoder.decode(data);
        if (legacyRequest.isPresent()) return legacyRequest.get();
        if (requiredProtocol(data) > ClusterProtocol.LATEST) {
            throw new UnsupportedEntryException(
                    ClusterProtocol.unsupportedMessage(requiredProtocol(data)));
        }
        Request request =
                parsedOverhead(data) > MAX_EAGER_OVERHEAD_BYTES
                        ? decodeLazily(data, mixedCluster)
                        : toRequest(parse(InternalRaftRequest.parser(), data), mixedCluster);
        return ExternalUserCodec.complete(request, data);
    }

    /**
     * Returns whether an entry can be decoded and validated in a heap of the given size. Only a
     * transaction has a reason to consist of very many fields.
     */
    public static boolean fitsInMemory(byte[] data, long heapBytes) {
        if (data.length <= SMALL_ENTRY_BYTES) return true;
        long overhead = parsedOverhead(data);
        if (overhead <= MAX_EAGER_OVERHEAD_BYTES) {
            return LegacyV2EntryDecoder.fitsInMemory(data, MAX_EAGER_OVERHEAD_BYTES);
        }
        // The estimate is for a fully parsed request and its response, ten times what is needed.
        return overhead <= heapBytes && hasOnlyTxn(data);
    }

    private static long parsedOverhead(byte[] data) {
        if (data.length <= SMALL_ENTRY_BYTES) return 0;
        var type = InternalRaftRequest.getDescriptor();
        return LazyTxnDecoder.exceedsDepth(type, data, MAX_ESTIMATED_DEPTH)
                ? (long) MAX_OVERHEAD_PER_BYTE * data.length
                : ParsedSize.estimate(type, data) - data.length;
    }

    private static boolean hasOnlyTxn(byte[] data) {
        try {
            CodedInputStream in = CodedInputStream.newInstance(data);
            int tag = in.readTag();
            for (; ExternalUserCodec.isCallerTag(tag); tag = in.readTag()) in.skipField(tag);
            for (; tag == HEADER_TAG || tag == TXN_TAG; tag = in.readTag()) in.skipField(tag);
            return tag == 0;
        } catch (IOException e) {
            return false;
        }
    }

    /** Decodes an entry without retaining its unknown fields or the elements of its transaction. */
    static Request decodeLazily(byte[] data, boolean mixedCluster)
            throws InvalidProtocolBufferException {
        var txn = new LazyTxnDecoder(data);
        var otherFields = new ByteArrayOutputStream();
        InternalRaftRequest.Builder request = InternalRaftRequest.newBuilder();
        try {
            CodedInputStream in = CodedInputStream.newInstance(data);
            for (int start = 0; !in.isAtEnd(); start = in.getTotalBytesRead()) {
                int tag = in.readTag();
                int valueOffset = in.getTotalBytesRead();
                LazyTxnDecoder.skipField(in, tag);
                if (tag == TXN_TAG) {
                    txn.add(valueOffset);
                    request.setTxn(TxnRequest.getDefaultInstance());
                } else if (isKnownField(tag)) {
                    otherFields.write(data, start, in.getTotalBytesRead() - start);
                } else {
                    // One unknown field suffices to recognize the request of a later release.
                    request.setUnknownFields(
                            UnknownFieldSet.newBuilder()
                                    .mergeVarintField(WireFormat.getTagFieldNumber(tag), 0)
                                    .build());
                }
            }
        } catch (InvalidProtocolBufferException e) {
            throw e;
        } catch (IOException e) {
            throw new AssertionError("reading from a byte array cannot fail", e);
        }
        request.mergeFrom(
                parse(
                        DiscardUnknownFieldsParser.wrap(InternalRaftRequest.parser()),
                        otherFields.toByteArray()));
        Request decoded = toRequest(request.build(), mixedCluster);
        return decoded.command() instanceof Command.Txn
                ? new Request(txn.build(), decoded.caller())
                : decoded;
    }

    private static boolean isKnownField(int tag) {
        var field =
                InternalRaftRequest.getDescriptor()
                        .findFieldByNumber(WireFormat.getTagFieldNumber(tag));
        return field != null && field.getLiteType().getWireType() == WireFormat.getTagWireType(tag);
    }

    private static InternalRaftRequest parse(Parser<InternalRaftRequest> parser, byte[] data)
            throws InvalidProtocolBufferException {
        // Values stay in the entry, which is never modified, until they are copied to their
        // records.
        CodedInputStream in = ZeroCopyBytes.of(data).newCodedInput();
        in.enableAliasing(true);
        in.setRecursionLimit(MAX_MESSAGE_DEPTH);
        InternalRaftRequest request = parser.parseFrom(in);
        in.checkLastTagWas(0);
        return request;
    }

    private static Request toRequest(InternalRaftRequest request, boolean mixedCluster)
            throws InvalidProtocolBufferException {
        if (isReadOnly(request)) return Request.NO_OP;
        if (mixedCluster) requireHashedPassword(request);
        RequestHeader header = request.getHeader();
        Caller caller =
                header.getAuthRevision() == 0 && header.getUsername().isEmpty()
                        ? Caller.ANONYMOUS
                        : new Caller(header.getUsername(), header.getAuthRevision());
        return new Request(decodeCommand(request), caller);
    }

    /**
     * Rejects a request with a plaintext password. etcd 3.4 replicated passwords in plaintext, and
     * each member hashed them itself.
     *
     * @throws UnsupportedEntryException if the request has a plaintext password
     */
    private static void requireHashedPassword(InternalRaftRequest request) {
        AuthUserAddRequest add = request.getAuthUserAdd();
        AuthUserChangePasswordRequest change = request.getAuthUserChangePassword();
        boolean addsPlaintextPassword =
                !add.getPassword().isEmpty()
                        && add.getHashedPassword().isEmpty()
                        && !add.getOptions().getNoPassword();
        boolean changesPlaintextPassword =
                !change.getPassword().isEmpty() && change.getHashedPassword().isEmpty();
        if (addsPlaintextPassword || changesPlaintextPassword) {
            throw new UnsupportedEntryException("plaintext password as replicated by etcd 3.4");
        }
    }

    private static boolean isReadOnly(InternalRaftRequest request) {
        if (!request.hasAlarm()) return request.hasRange() || request.hasDowngradeVersionTest();
        AlarmRequest.AlarmAction action = request.getAlarm().getAction();
        return action != AlarmRequest.AlarmAction.ACTIVATE
                && action != AlarmRequest.AlarmAction.DEACTIVATE;
    }

    private static Command decodeCommand(InternalRaftRequest request)
            throws InvalidProtocolBufferException {
        if (request.hasPut()) return new Command.Put(request.getPut());
        if (request.hasDeleteRange()) return new Command.DeleteRange(request.getDeleteRange());
        if (request.hasTxn()) return new Command.Txn(request.getTxn());
        if (request.hasCompaction()) return new Command.Compact(request.getCompaction());
        if (request.hasLeaseGrant()) return new Command.LeaseGrant(request.getLeaseGrant());
        if (request.hasLeaseRevoke()) return new Command.LeaseRevoke(request.getLeaseRevoke());
        if (request.hasLeaseCheckpoint()) {
            return new Command.LeaseCheckpoint(request.getLeaseCheckpoint());
        }
        if (request.hasClusterMemberAttrSet()) {
            ClusterMemberAttrSetRequest setRequest = request.getClusterMemberAttrSet();
            Attributes attributes = setRequest.getMemberAttributes();
            return new Command.MemberAttributes(
                    setRequest.getMemberID(),
                    attributes.getName(),
                    List.copyOf(attributes.getClientUrlsList()));
        }
        if (request.hasClusterVersionSet()) {
            return decode(request.getClusterVersionSet());
        }
        if (request.hasAlarm()) {
            return decode(request.getAlarm());
        }
        if (request.hasDowngradeInfoSet()) {
            DowngradeInfoSetRequest setRequest = request.getDowngradeInfoSet();
            return new Command.Downgrade(
                    new DowngradeInfo(setRequest.getEnabled(), setRequest.getVer()));
        }
        if (request.hasV2()) {
            return new Command.V2Write(V2CommandCodec.decode(request.getV2()));
        }
        AuthCommand auth = decodeAuth(request);
        if (auth != null) return auth;
        Command restore = RestoreCodec.decode(request.getUnknownFields());
        if (restore != null) return restore;
        if (request.toBuilder().clearID().clearHeader().build().getSerializedSize() == 0) {
            throw new InvalidProtocolBufferException("the request has no operation");
        }
        throw new UnsupportedEntryException(
                "request with the fields "
                        + request.getAllFields().keySet()
                        + " and unknown fields "
                        + request.getUnknownFields().asMap().keySet());
    }

    /** Returns the auth command in a request, or null if it holds another kind of command. */
    private static @Nullable AuthCommand decodeAuth(InternalRaftRequest request)
            throws InvalidProtocolBufferException {
        if (request.hasAuthenticate()) {
            InternalAuthenticateRequest login = request.getAuthenticate();
            return new AuthCommand.Authenticate(login.getName(), login.getSimpleToken());
        }
        if (request.hasAuthEnable()) return new AuthCommand.Enable();
        if (request.hasAuthDisable()) return new AuthCommand.Disable();
        if (request.hasAuthStatus()) return new AuthCommand.Status();
        if (request.hasAuthUserAdd()) return new AuthCommand.UserAdd(request.getAuthUserAdd());
        if (request.hasAuthUserDelete()) {
            return new AuthCommand.UserDelete(request.getAuthUserDelete());
        }
        if (request.hasAuthUserChangePassword()) {
            return new AuthCommand.UserChangePassword(
                    request.getAuthUserChangePassword(),
                    SelfServiceCodec.isByOwner(request.getUnknownFields()));
        }
        if (request.hasAuthUserGrantRole()) {
            return new AuthCommand.UserGrantRole(request.getAuthUserGrantRole());
        }
        if (request.hasAuthUserRevokeRole()) {
            return new AuthCommand.UserRevokeRole(request.getAuthUserRevokeRole());
        }
        if (request.hasAuthUserGet()) return new AuthCommand.UserGet(request.getAuthUserGet());
        if (request.hasAuthUserList()) return new AuthCommand.UserList();
        if (request.hasAuthRoleAdd()) return new AuthCommand.RoleAdd(request.getAuthRoleAdd());
        if (request.hasAuthRoleDelete()) {
            return new AuthCommand.RoleDelete(request.getAuthRoleDelete());
        }
        if (request.hasAuthRoleGrantPermission()) {
            return new AuthCommand.RoleGrantPermission(request.getAuthRoleGrantPermission());
        }
        if (request.hasAuthRoleRevokePermission()) {
            return new AuthCommand.RoleRevokePermission(request.getAuthRoleRevokePermission());
        }
        if (request.hasAuthRoleGet()) return new AuthCommand.RoleGet(request.getAuthRoleGet());
        if (request.hasAuthRoleList()) return new AuthCommand.RoleList();
        return SelfServiceCodec.decodeLogout(request.getUnknownFields());
    }

    private static AlarmRequest encode(AlarmRequest.AlarmAction action, Alarm alarm) {
        return AlarmRequest.newBuilder()
                .setAction(action)
                .setMemberID(alarm.memberId())
                .setAlarmValue(alarm.type())
                .build();
    }

    private static Command decode(AlarmRequest request) {
        Alarm alarm = new Alarm(request.getMemberID(), request.getAlarmValue());
        return request.getAction() == AlarmRequest.AlarmAction.ACTIVATE
                ? new Command.RaiseAlarm(alarm)
                : new Command.ClearAlarm(alarm);
    }

    private static TxnRequest encode(Command.Txn txn) {
        TxnRequest.Builder request = TxnRequest.newBuilder();
        for (Compare compare : txn.compares()) {
            request.addCompare(discard(compare));
        }
        for (Command.Op op : txn.success()) {
            request.addSuccess(encode(op));
        }
        for (Command.Op op : txn.failure()) {
            request.addFailure(encode(op));
        }
        return request.build();
    }

    private static RequestOp encode(Command.Op op) {
        RequestOp.Builder request = RequestOp.newBuilder();
        switch (op) {
            case Command.RangeOp(RangeQuery query) -> request.setRequestRange(query.request());
            case Command.Put(var put) -> request.setRequestPut(discard(put));
            case Command.DeleteRange(var delete) -> request.setRequestDeleteRange(discard(delete));
            case Command.Txn txn -> request.setRequestTxn(encode(txn));
            case Command.EmptyOp empty -> {}
        }
        return request.build();
    }
}
