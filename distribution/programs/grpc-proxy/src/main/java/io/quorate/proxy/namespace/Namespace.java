package io.quorate.proxy.namespace;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;

import io.grpc.MethodDescriptor;
import io.quorate.api.client.Keys;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RangeStreamResponse;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.election.CampaignRequest;
import io.quorate.api.proto.election.CampaignResponse;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.election.LeaderKey;
import io.quorate.api.proto.election.LeaderRequest;
import io.quorate.api.proto.election.LeaderResponse;
import io.quorate.api.proto.election.ProclaimRequest;
import io.quorate.api.proto.election.ProclaimResponse;
import io.quorate.api.proto.election.ResignRequest;
import io.quorate.api.proto.election.ResignResponse;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.api.proto.lock.LockResponse;
import io.quorate.api.proto.lock.UnlockRequest;
import io.quorate.api.proto.lock.UnlockResponse;
import io.quorate.proxy.upstream.MessageTranslation;

import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * Confines the proxy's clients to a key prefix, which is added to the keys in requests and stripped
 * from the keys in responses. Leases, users and compactions are not namespaced.
 */
public final class Namespace {
    private static final ByteString SMALLEST_KEY = ByteString.copyFrom(new byte[1]);

    private final ByteString prefix;
    private final Map<String, MessageTranslation> translations;

    /**
     * Creates a namespace.
     *
     * @param prefix the key prefix; if empty, clients see all keys
     */
    public Namespace(ByteString prefix) {
        this.prefix = prefix;
        this.translations = prefix.isEmpty() ? Map.of() : createTranslations();
    }

    private Map<String, MessageTranslation> createTranslations() {
        return Map.ofEntries(
                entry(
                        KVGrpc.getRangeMethod(),
                        RangeRequest.parser(),
                        this::translateRangeRequest,
                        RangeResponse.getDescriptor()),
                entry(
                        KVGrpc.getRangeStreamMethod(),
                        RangeRequest.parser(),
                        this::translateRangeRequest,
                        RangeStreamResponse.getDescriptor()),
                entry(
                        KVGrpc.getPutMethod(),
                        PutRequest.parser(),
                        this::translatePutRequest,
                        PutResponse.getDescriptor()),
                entry(
                        KVGrpc.getDeleteRangeMethod(),
                        DeleteRangeRequest.parser(),
                        this::translateDeleteRequest,
                        DeleteRangeResponse.getDescriptor()),
                entry(
                        KVGrpc.getTxnMethod(),
                        TxnRequest.parser(),
                        this::translateTxnRequest,
                        TxnResponse.getDescriptor()),
                entry(
                        LeaseGrpc.getLeaseTimeToLiveMethod(),
                        LeaseTimeToLiveRequest.parser(),
                        UnaryOperator.identity(),
                        LeaseTimeToLiveResponse.getDescriptor()),
                entry(
                        LockGrpc.getLockMethod(),
                        LockRequest.parser(),
                        request ->
                                request.toBuilder().setName(addPrefix(request.getName())).build(),
                        LockResponse.getDescriptor()),
                entry(
                        LockGrpc.getUnlockMethod(),
                        UnlockRequest.parser(),
                        request -> request.toBuilder().setKey(addPrefix(request.getKey())).build(),
                        UnlockResponse.getDescriptor()),
                entry(
                        ElectionGrpc.getCampaignMethod(),
                        CampaignRequest.parser(),
                        request ->
                                request.toBuilder().setName(addPrefix(request.getName())).build(),
                        CampaignResponse.getDescriptor()),
                entry(
                        ElectionGrpc.getProclaimMethod(),
                        ProclaimRequest.parser(),
                        request ->
                                request.toBuilder()
                                        .setLeader(translateLeaderKey(request.getLeader()))
                                        .build(),
                        ProclaimResponse.getDescriptor()),
                entry(
                        ElectionGrpc.getResignMethod(),
                        ResignRequest.parser(),
                        request ->
                                request.toBuilder()
                                        .setLeader(translateLeaderKey(request.getLeader()))
                                        .build(),
                        ResignResponse.getDescriptor()),
                entry(
                        ElectionGrpc.getLeaderMethod(),
                        LeaderRequest.parser(),
                        request ->
                                request.toBuilder().setName(addPrefix(request.getName())).build(),
                        LeaderResponse.getDescriptor()),
                entry(
                        ElectionGrpc.getObserveMethod(),
                        LeaderRequest.parser(),
                        request ->
                                request.toBuilder().setName(addPrefix(request.getName())).build(),
                        LeaderResponse.getDescriptor()));
    }

    private <ReqT extends Message> Map.Entry<String, MessageTranslation> entry(
            MethodDescriptor<ReqT, ?> method,
            Parser<ReqT> requestParser,
            UnaryOperator<ReqT> request,
            Descriptor responseType) {
        return Map.entry(
                method.getFullMethodName(),
                MessageTranslation.of(
                        requestParser,
                        request,
                        response -> PrefixStripper.strip(prefix, responseType, response)));
    }

    /** Returns the translation for the messages of a method. */
    public MessageTranslation translationFor(MethodDescriptor<?, ?> method) {
        return translations.getOrDefault(method.getFullMethodName(), MessageTranslation.NONE);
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
        return end.equals(Keys.unboundedEnd()) ? Keys.prefixEnd(prefix) : addPrefix(end);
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

    // ---- watches

    /** Translates a watch request. An empty key stands for the smallest key. */
    public WatchCreateRequest translateWatchRequest(WatchCreateRequest request) {
        if (prefix.isEmpty()) {
            return request;
        }
        ByteString key = request.getKey().isEmpty() ? SMALLEST_KEY : request.getKey();
        return request.toBuilder()
                .setKey(addPrefix(key))
                .setRangeEnd(translateRangeEnd(request.getRangeEnd()))
                .build();
    }

    /** Translates a serialized watch response, and may overwrite it. */
    public byte[] translateWatchResponse(byte[] message) {
        return prefix.isEmpty()
                ? message
                : PrefixStripper.strip(prefix, WatchResponse.getDescriptor(), message);
    }
}
