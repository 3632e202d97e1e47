package io.quorate.e2e.fault;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;

import io.grpc.MethodDescriptor;
import io.quorate.api.common.JsonWriter;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.MemberUpdateRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.lock.LockGrpc;

import java.util.Base64;
import java.util.List;
import java.util.Locale;

/**
 * Generates v3 requests for {@link ApiFuzzIT}. Messages are filled from their descriptors, so a new
 * field is fuzzed without a change here. Not thread-safe.
 */
final class FuzzV3Requests {
    /**
     * A mutating RPC.
     *
     * @param path the path on the JSON gateway, after {@code /v3}
     * @param weight the number of requests per round and API
     */
    record Rpc(MethodDescriptor<?, ?> method, String path, int weight) {
        String name() {
            return method.getBareMethodName();
        }

        boolean changesMembership() {
            return method.getServiceName().equals(ClusterGrpc.SERVICE_NAME);
        }

        /** Returns whether a valid request may wait indefinitely. */
        boolean mayBlock() {
            return name().equals("Lock") || name().equals("Campaign");
        }
    }

    static final List<Rpc> MUTATING_RPCS =
            List.of(
                    new Rpc(KVGrpc.getPutMethod(), "/kv/put", 12),
                    new Rpc(KVGrpc.getDeleteRangeMethod(), "/kv/deleterange", 3),
                    new Rpc(KVGrpc.getTxnMethod(), "/kv/txn", 14),
                    new Rpc(KVGrpc.getCompactMethod(), "/kv/compaction", 2),
                    new Rpc(LeaseGrpc.getLeaseGrantMethod(), "/lease/grant", 6),
                    new Rpc(LeaseGrpc.getLeaseRevokeMethod(), "/lease/revoke", 2),
                    new Rpc(LeaseGrpc.getLeaseKeepAliveMethod(), "/lease/keepalive", 2),
                    new Rpc(ClusterGrpc.getMemberAddMethod(), "/cluster/member/add", 4),
                    new Rpc(ClusterGrpc.getMemberRemoveMethod(), "/cluster/member/remove", 2),
                    new Rpc(ClusterGrpc.getMemberUpdateMethod(), "/cluster/member/update", 4),
                    new Rpc(ClusterGrpc.getMemberPromoteMethod(), "/cluster/member/promote", 1),
                    new Rpc(MaintenanceGrpc.getAlarmMethod(), "/maintenance/alarm", 2),
                    new Rpc(MaintenanceGrpc.getDefragmentMethod(), "/maintenance/defragment", 1),
                    new Rpc(
                            MaintenanceGrpc.getMoveLeaderMethod(),
                            "/maintenance/transfer-leadership",
                            1),
                    new Rpc(MaintenanceGrpc.getDowngradeMethod(), "/maintenance/downgrade", 2),
                    new Rpc(AuthGrpc.getAuthEnableMethod(), "/auth/enable", 1),
                    new Rpc(AuthGrpc.getAuthDisableMethod(), "/auth/disable", 1),
                    new Rpc(AuthGrpc.getAuthenticateMethod(), "/auth/authenticate", 2),
                    new Rpc(AuthGrpc.getUserAddMethod(), "/auth/user/add", 4),
                    new Rpc(AuthGrpc.getUserDeleteMethod(), "/auth/user/delete", 1),
                    new Rpc(AuthGrpc.getUserChangePasswordMethod(), "/auth/user/changepw", 2),
                    new Rpc(AuthGrpc.getUserGrantRoleMethod(), "/auth/user/grant", 3),
                    new Rpc(AuthGrpc.getUserRevokeRoleMethod(), "/auth/user/revoke", 1),
                    new Rpc(AuthGrpc.getRoleAddMethod(), "/auth/role/add", 4),
                    new Rpc(AuthGrpc.getRoleDeleteMethod(), "/auth/role/delete", 1),
                    new Rpc(AuthGrpc.getRoleGrantPermissionMethod(), "/auth/role/grant", 3),
                    new Rpc(AuthGrpc.getRoleRevokePermissionMethod(), "/auth/role/revoke", 2),
                    new Rpc(LockGrpc.getLockMethod(), "/lock/lock", 1),
                    new Rpc(LockGrpc.getUnlockMethod(), "/lock/unlock", 1),
                    new Rpc(ElectionGrpc.getCampaignMethod(), "/election/campaign", 1),
                    new Rpc(ElectionGrpc.getProclaimMethod(), "/election/proclaim", 1),
                    new Rpc(ElectionGrpc.getResignMethod(), "/election/resign", 1));

    private static final int MAX_MESSAGE_DEPTH = 6;

    private final FuzzValues values;
    private final FuzzCluster cluster;

    FuzzV3Requests(FuzzValues values, FuzzCluster cluster) {
        this.values = values;
        this.cluster = cluster;
    }

    /** Returns a request that may be invalid, but never removes or isolates a running member. */
    Message next(Rpc rpc) {
        values.beginRequest();
        if (rpc.name().equals("MemberUpdate")) {
            FuzzCluster.PeerUrlUpdate update = cluster.memberUpdate(values);
            return MemberUpdateRequest.newBuilder()
                    .setID(update.id())
                    .addAllPeerURLs(update.peerUrls())
                    .build();
        }
        var marshaller =
                (MethodDescriptor.PrototypeMarshaller<?>) rpc.method.getRequestMarshaller();
        Descriptor type = ((Message) marshaller.getMessagePrototype()).getDescriptorForType();
        Message request = randomMessage(type, rpc, 0);
        return rpc.name().equals("Txn") && values.nextIsBorderline() && values.withPercentChance(30)
                ? nestDeeply(request)
                : request;
    }

    /** Nests a transaction to depths around the limits of protobuf and of the operation count. */
    private Message nestDeeply(Message inner) {
        TxnRequest txn = TxnRequest.newBuilder().mergeFrom(inner).build();
        for (int depth = values.oneOf(List.of(20, 47, 48, 49, 50, 128, 300)); depth > 0; depth--) {
            txn =
                    TxnRequest.newBuilder()
                            .addSuccess(RequestOp.newBuilder().setRequestTxn(txn))
                            .build();
        }
        return txn;
    }

    private Message randomMessage(Descriptor type, Rpc rpc, int depth) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        if (depth > MAX_MESSAGE_DEPTH) return message.build();
        for (var oneof : type.getRealOneofs()) {
            if (values.nextIsBorderline() && values.withPercentChance(10)) continue;
            FieldDescriptor field = values.oneOf(oneof.getFields());
            message.setField(field, randomValue(field, rpc, depth));
        }
        for (FieldDescriptor field : type.getFields()) {
            if (field.getRealContainingOneof() != null) continue;
            if (field.getName().equals("peerURLs")) {
                message.setField(field, values.peerUrls());
            } else if (field.isRepeated()) {
                for (int count = values.nextInt(3); count > 0; count--) {
                    message.addRepeatedField(field, randomValue(field, rpc, depth));
                }
            } else if (!(values.nextIsBorderline() && values.withPercentChance(10))) {
                message.setField(field, randomValue(field, rpc, depth));
            }
        }
        return message.build();
    }

    private Object randomValue(FieldDescriptor field, Rpc rpc, int depth) {
        String name = field.getName().toLowerCase(Locale.ROOT);
        return switch (field.getJavaType()) {
            case MESSAGE -> randomMessage(field.getMessageType(), rpc, depth + 1);
            case BOOLEAN -> values.withPercentChance(name.equals("islearner") ? 60 : 15);
            case LONG -> randomNumber(name, rpc);
            case STRING -> randomString(name, rpc);
            case BYTE_STRING -> ByteString.copyFrom(randomBytes(name, rpc));
            case ENUM ->
                    values.nextIsBorderline() && values.withPercentChance(20)
                            ? field.getEnumType()
                                    .findValueByNumberCreatingIfUnknown(
                                            values.oneOf(List.of(-1, 5, Integer.MAX_VALUE)))
                            : values.oneOf(field.getEnumType().getValues());
            case INT, FLOAT, DOUBLE -> throw new AssertionError("no generator for " + field);
        };
    }

    private long randomNumber(String name, Rpc rpc) {
        if (rpc.changesMembership()) return values.number(cluster.unstartedMemberId(values));
        return values.number(
                switch (name) {
                    case "id" -> 1 + values.nextInt(4);
                    case "lease" -> values.withPercentChance(80) ? 0 : 1 + values.nextInt(4);
                    case "ttl" -> values.withPercentChance(30) ? 2 : 600;
                    case "memberid", "targetid" -> cluster.runningMemberId(values);
                    case "revision" ->
                            rpc.name().equals("Compact") || values.withPercentChance(20)
                                    ? cluster.revision() - values.nextInt(3)
                                    : 0;
                    default -> values.nextInt(3);
                });
    }

    /**
     * Returns a value for a string field. It never names the user root, whose password the fuzzer
     * depends on.
     */
    private String randomString(String name, Rpc rpc) {
        boolean isRoleName = name.equals("role") || rpc.name().startsWith("Role");
        return switch (name) {
            case "version" -> values.string("3.6", "3.6.0", "3.5", "3.7", "3.99999999999");
            case "password" -> values.string("secret");
            case "hashedpassword" -> values.string("", "", "aGFzaA==");
            default ->
                    isRoleName
                            ? values.string("r1", "r1", "r2", "root")
                            : values.string("u1", "u2");
        };
    }

    private byte[] randomBytes(String name, Rpc rpc) {
        if (rpc.mayBlock() && name.equals("name")) return values.bytes("lock" + values.nextInt(50));
        // Few distinct permissions, so that a revocation finds its grant.
        if (rpc.name().startsWith("Role")) return values.bytes(name.equals("key") ? "a" : "b");
        return switch (name) {
            case "range_end" -> values.bytes("", "", "", "z", "\0");
            case "value" -> values.bytes("1", "2");
            default -> values.bytes("a", "b", "c", "d", "e", "f", "g", "h");
        };
    }

    /** Returns the message as the JSON gateway reads it. */
    static String toJson(Message message) {
        JsonWriter json = JsonWriter.goCompatible();
        write(message, json);
        return json.toString();
    }

    private static void write(Message message, JsonWriter json) {
        json.beginObject();
        message.getAllFields()
                .forEach((field, value) -> write(field, value, json.name(field.getName())));
        json.endObject();
    }

    private static void write(FieldDescriptor field, Object value, JsonWriter json) {
        switch (value) {
            case List<?> list -> {
                json.beginArray();
                list.forEach(element -> write(field, element, json));
                json.endArray();
            }
            case Message message -> write(message, json);
            case ByteString bytes ->
                    json.value(Base64.getEncoder().encodeToString(bytes.toByteArray()));
            case EnumValueDescriptor constant -> json.value(constant.getNumber());
            case Boolean flag -> json.value(flag.booleanValue());
            case Long number when field.getType() == FieldDescriptor.Type.UINT64 ->
                    json.value(Long.toUnsignedString(number));
            default -> json.value(value.toString());
        }
    }
}
