package io.quorate.api.client.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;

import io.grpc.MethodDescriptor;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.election.CampaignRequest;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.election.LeaderKey;
import io.quorate.api.proto.election.LeaderRequest;
import io.quorate.api.proto.election.ProclaimRequest;
import io.quorate.api.proto.election.ResignRequest;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.api.proto.lock.UnlockRequest;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Set;

/**
 * The prefix of a namespace. It is added to the keys in requests, and stripped from the keys in
 * responses. Leases, users and compactions are not namespaced. Immutable.
 */
public final class KeyPrefix {
    /** As a key, the smallest one. As a range end, no bound. */
    private static final ByteString ZERO_BYTE = ByteString.copyFrom(new byte[1]);

    private static final Set<String> SERVICES_WITH_KEYS =
            Set.of(
                    KVGrpc.SERVICE_NAME,
                    WatchGrpc.SERVICE_NAME,
                    LockGrpc.SERVICE_NAME,
                    ElectionGrpc.SERVICE_NAME);

    private final ByteString prefix;

    /** Creates a prefix. The empty one changes nothing. */
    public KeyPrefix(ByteString prefix) {
        this.prefix = prefix;
    }

    /** Returns the range end of all keys with a prefix. */
    public static ByteString prefixEnd(ByteString prefix) {
        byte[] end = prefix.toByteArray();
        for (int i = end.length - 1; i >= 0; i--) {
            if (end[i] != (byte) 0xff) {
                end[i]++;
                return ByteString.copyFrom(end, 0, i + 1);
            }
        }
        return ZERO_BYTE;
    }

    /** Returns whether the messages of a method need translation. */
    public boolean appliesTo(MethodDescriptor<?, ?> method) {
        return !prefix.isEmpty()
                && (SERVICES_WITH_KEYS.contains(String.valueOf(method.getServiceName()))
                        || method.getFullMethodName()
                                .equals(LeaseGrpc.getLeaseTimeToLiveMethod().getFullMethodName()));
    }

    /** Returns a method that translates its messages as it serializes and parses them. */
    public <ReqT, RespT> MethodDescriptor<ReqT, RespT> applyTo(
            MethodDescriptor<ReqT, RespT> method) {
        if (!appliesTo(method)) return method;
        return method.toBuilder(
                        translating(method.getRequestMarshaller()),
                        translating(method.getResponseMarshaller()))
                .build();
    }

    private <T> MethodDescriptor.Marshaller<T> translating(MethodDescriptor.Marshaller<T> plain) {
        Message prototype = prototypeOf(plain);
        return new MethodDescriptor.Marshaller<>() {
            @Override
            @SuppressWarnings("unchecked") // The translation keeps the type.
            public InputStream stream(T request) {
                return plain.stream((T) addTo((Message) request));
            }

            @Override
            public T parse(InputStream response) {
                try {
                    byte[] stripped =
                            stripFrom(prototype.getDescriptorForType(), response.readAllBytes());
                    return plain.parse(new ByteArrayInputStream(stripped));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        };
    }

    /** Returns the default instance of the messages of a generated method. */
    public static Message prototypeOf(MethodDescriptor.Marshaller<?> marshaller) {
        if (marshaller instanceof MethodDescriptor.PrototypeMarshaller<?> generated
                && generated.getMessagePrototype() instanceof Message prototype) {
            return prototype;
        }
        throw new IllegalArgumentException("a namespace needs the generated method descriptors");
    }

    /** Returns a serialized response without the prefix, and may overwrite the given one. */
    public byte[] stripFrom(Descriptor type, byte[] response) {
        return prefix.isEmpty() ? response : PrefixStripper.strip(prefix, type, response);
    }

    /** Returns a request of the same type, with the prefix. */
    public Message addTo(Message request) {
        return switch (request) {
            case RangeRequest range -> translateRangeRequest(range);
            case PutRequest put -> translatePutRequest(put);
            case DeleteRangeRequest delete -> translateDeleteRequest(delete);
            case TxnRequest txn -> translateTxnRequest(txn);
            case WatchRequest watch when watch.hasCreateRequest() ->
                    watch.toBuilder()
                            .setCreateRequest(addToWatch(watch.getCreateRequest()))
                            .build();
            case LockRequest lock -> lock.toBuilder().setName(addPrefix(lock.getName())).build();
            case UnlockRequest unlock ->
                    unlock.toBuilder().setKey(addPrefix(unlock.getKey())).build();
            case CampaignRequest campaign ->
                    campaign.toBuilder().setName(addPrefix(campaign.getName())).build();
            case LeaderRequest leader ->
                    leader.toBuilder().setName(addPrefix(leader.getName())).build();
            case ProclaimRequest proclaim ->
                    proclaim.toBuilder()
                            .setLeader(translateLeaderKey(proclaim.getLeader()))
                            .build();
            case ResignRequest resign ->
                    resign.toBuilder().setLeader(translateLeaderKey(resign.getLeader())).build();
            default -> request;
        };
    }

    /** Returns a watch request with the prefix. An empty key stands for the smallest key. */
    public WatchCreateRequest addToWatch(WatchCreateRequest request) {
        if (prefix.isEmpty()) return request;
        ByteString key = request.getKey().isEmpty() ? ZERO_BYTE : request.getKey();
        return request.toBuilder()
                .setKey(addPrefix(key))
                .setRangeEnd(translateRangeEnd(request.getRangeEnd()))
                .build();
    }

    // ---- keys

    private ByteString addPrefix(ByteString key) {
        return prefix.concat(key);
    }

    /**
     * Adds the prefix to a key. An empty key stays empty, so that the member rejects the request.
     */
    private ByteString addPrefixUnlessEmpty(ByteString key) {
        return key.isEmpty() ? key : addPrefix(key);
    }

    /** Adds the prefix to a range end. An unbounded range end becomes the end of the namespace. */
    private ByteString translateRangeEnd(ByteString end) {
        if (end.isEmpty()) {
            return end;
        }
        return end.equals(ZERO_BYTE) ? prefixEnd(prefix) : addPrefix(end);
    }

    // ---- requests

    private RangeRequest translateRangeRequest(RangeRequest range) {
        return range.toBuilder()
                .setKey(addPrefixUnlessEmpty(range.getKey()))
                .setRangeEnd(translateRangeEnd(range.getRangeEnd()))
                .build();
    }

    private PutRequest translatePutRequest(PutRequest put) {
        return put.toBuilder().setKey(addPrefixUnlessEmpty(put.getKey())).build();
    }

    private DeleteRangeRequest translateDeleteRequest(DeleteRangeRequest delete) {
        return delete.toBuilder()
                .setKey(addPrefixUnlessEmpty(delete.getKey()))
                .setRangeEnd(translateRangeEnd(delete.getRangeEnd()))
                .build();
    }

    private TxnRequest translateTxnRequest(TxnRequest txn) {
        return txn.toBuilder()
                .clearCompare()
                .addAllCompare(txn.getCompareList().stream().map(this::translateCompare).toList())
                .clearSuccess()
                .addAllSuccess(txn.getSuccessList().stream().map(this::translateRequestOp).toList())
                .clearFailure()
                .addAllFailure(txn.getFailureList().stream().map(this::translateRequestOp).toList())
                .build();
    }

    private Compare translateCompare(Compare compare) {
        return compare.toBuilder()
                .setKey(addPrefixUnlessEmpty(compare.getKey()))
                .setRangeEnd(translateRangeEnd(compare.getRangeEnd()))
                .build();
    }

    private RequestOp translateRequestOp(RequestOp operation) {
        RequestOp.Builder builder = operation.toBuilder();
        switch (operation.getRequestCase()) {
            case REQUEST_RANGE ->
                    builder.setRequestRange(translateRangeRequest(operation.getRequestRange()));
            case REQUEST_PUT ->
                    builder.setRequestPut(translatePutRequest(operation.getRequestPut()));
            case REQUEST_DELETE_RANGE ->
                    builder.setRequestDeleteRange(
                            translateDeleteRequest(operation.getRequestDeleteRange()));
            case REQUEST_TXN ->
                    builder.setRequestTxn(translateTxnRequest(operation.getRequestTxn()));
            case REQUEST_NOT_SET -> {}
        }
        return builder.build();
    }

    private LeaderKey translateLeaderKey(LeaderKey leader) {
        return leader.toBuilder()
                .setName(addPrefix(leader.getName()))
                .setKey(addPrefix(leader.getKey()))
                .build();
    }
}
