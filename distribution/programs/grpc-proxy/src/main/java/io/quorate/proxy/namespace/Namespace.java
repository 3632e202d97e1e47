package io.quorate.proxy.namespace;

import com.google.protobuf.ByteString;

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
import io.quorate.api.proto.ResponseOp;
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
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.proxy.upstream.MessageTranslation;

import java.util.List;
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
                        MessageTranslation.of(
                                RangeRequest.parser(),
                                this::translateRangeRequest,
                                RangeResponse.parser(),
                                this::translateRangeResponse)),
                entry(
                        KVGrpc.getRangeStreamMethod(),
                        MessageTranslation.of(
                                RangeRequest.parser(),
                                this::translateRangeRequest,
                                RangeStreamResponse.parser(),
                                this::translateRangeStreamResponse)),
                entry(
                        KVGrpc.getPutMethod(),
                        MessageTranslation.of(
                                PutRequest.parser(),
                                this::translatePutRequest,
                                PutResponse.parser(),
                                this::translatePutResponse)),
                entry(
                        KVGrpc.getDeleteRangeMethod(),
                        MessageTranslation.of(
                                DeleteRangeRequest.parser(),
                                this::translateDeleteRequest,
                                DeleteRangeResponse.parser(),
                                this::translateDeleteResponse)),
                entry(
                        KVGrpc.getTxnMethod(),
                        MessageTranslation.of(
                                TxnRequest.parser(),
                                this::translateTxnRequest,
                                TxnResponse.parser(),
                                this::translateTxnResponse)),
                entry(
                        LeaseGrpc.getLeaseTimeToLiveMethod(),
                        MessageTranslation.of(
                                LeaseTimeToLiveRequest.parser(),
                                UnaryOperator.identity(),
                                LeaseTimeToLiveResponse.parser(),
                                this::translateTimeToLiveResponse)),
                entry(
                        LockGrpc.getLockMethod(),
                        MessageTranslation.of(
                                LockRequest.parser(),
                                lock -> lock.toBuilder().setName(addPrefix(lock.getName())).build(),
                                LockResponse.parser(),
                                message ->
                                        message.toBuilder()
                                                .setKey(stripPrefix(message.getKey()))
                                                .build())),
                entry(
                        LockGrpc.getUnlockMethod(),
                        MessageTranslation.of(
                                UnlockRequest.parser(),
                                message ->
                                        message.toBuilder()
                                                .setKey(addPrefix(message.getKey()))
                                                .build(),
                                UnlockResponse.parser(),
                                UnaryOperator.identity())),
                entry(
                        ElectionGrpc.getCampaignMethod(),
                        MessageTranslation.of(
                                CampaignRequest.parser(),
                                request ->
                                        request.toBuilder()
                                                .setName(addPrefix(request.getName()))
                                                .build(),
                                CampaignResponse.parser(),
                                response ->
                                        response.toBuilder()
                                                .setLeader(
                                                        translateLeaderKey(
                                                                response.getLeader(),
                                                                this::stripPrefix))
                                                .build())),
                entry(
                        ElectionGrpc.getProclaimMethod(),
                        MessageTranslation.of(
                                ProclaimRequest.parser(),
                                request ->
                                        request.toBuilder()
                                                .setLeader(
                                                        translateLeaderKey(
                                                                request.getLeader(),
                                                                this::addPrefix))
                                                .build(),
                                ProclaimResponse.parser(),
                                UnaryOperator.identity())),
                entry(
                        ElectionGrpc.getResignMethod(),
                        MessageTranslation.of(
                                ResignRequest.parser(),
                                request ->
                                        request.toBuilder()
                                                .setLeader(
                                                        translateLeaderKey(
                                                                request.getLeader(),
                                                                this::addPrefix))
                                                .build(),
                                ResignResponse.parser(),
                                UnaryOperator.identity())),
                entry(ElectionGrpc.getLeaderMethod(), leaderTranslation()),
                entry(ElectionGrpc.getObserveMethod(), leaderTranslation()));
    }

    private static Map.Entry<String, MessageTranslation> entry(
            MethodDescriptor<?, ?> method, MessageTranslation translation) {
        return Map.entry(method.getFullMethodName(), translation);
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

    private ByteString stripPrefix(ByteString key) {
        return key.startsWith(prefix) ? key.substring(prefix.size()) : key;
    }

    private KeyValue stripPrefix(KeyValue kv) {
        return kv.toBuilder().setKey(stripPrefix(kv.getKey())).build();
    }

    private List<KeyValue> stripPrefix(List<KeyValue> keyValues) {
        return keyValues.stream().map(this::stripPrefix).toList();
    }

    // ---- requests and responses

    private RangeRequest translateRangeRequest(RangeRequest range) {
        return range.toBuilder()
                .setKey(addPrefixUnlessEmpty(range.getKey()))
                .setRangeEnd(translateRangeEnd(range.getRangeEnd()))
                .build();
    }

    private RangeResponse translateRangeResponse(RangeResponse response) {
        return response.toBuilder()
                .clearKvs()
                .addAllKvs(stripPrefix(response.getKvsList()))
                .build();
    }

    private RangeStreamResponse translateRangeStreamResponse(RangeStreamResponse chunk) {
        return chunk.toBuilder()
                .setRangeResponse(translateRangeResponse(chunk.getRangeResponse()))
                .build();
    }

    private PutRequest translatePutRequest(PutRequest put) {
        return put.toBuilder().setKey(addPrefixUnlessEmpty(put.getKey())).build();
    }

    private PutResponse translatePutResponse(PutResponse response) {
        return response.hasPrevKv()
                ? response.toBuilder().setPrevKv(stripPrefix(response.getPrevKv())).build()
                : response;
    }

    private DeleteRangeRequest translateDeleteRequest(DeleteRangeRequest delete) {
        return delete.toBuilder()
                .setKey(addPrefixUnlessEmpty(delete.getKey()))
                .setRangeEnd(translateRangeEnd(delete.getRangeEnd()))
                .build();
    }

    private DeleteRangeResponse translateDeleteResponse(DeleteRangeResponse response) {
        return response.toBuilder()
                .clearPrevKvs()
                .addAllPrevKvs(stripPrefix(response.getPrevKvsList()))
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

    private TxnResponse translateTxnResponse(TxnResponse response) {
        return response.toBuilder()
                .clearResponses()
                .addAllResponses(
                        response.getResponsesList().stream()
                                .map(this::translateResponseOp)
                                .toList())
                .build();
    }

    private ResponseOp translateResponseOp(ResponseOp response) {
        ResponseOp.Builder builder = response.toBuilder();
        switch (response.getResponseCase()) {
            case RESPONSE_RANGE ->
                    builder.setResponseRange(translateRangeResponse(response.getResponseRange()));
            case RESPONSE_PUT ->
                    builder.setResponsePut(translatePutResponse(response.getResponsePut()));
            case RESPONSE_DELETE_RANGE ->
                    builder.setResponseDeleteRange(
                            translateDeleteResponse(response.getResponseDeleteRange()));
            case RESPONSE_TXN ->
                    builder.setResponseTxn(translateTxnResponse(response.getResponseTxn()));
            case RESPONSE_NOT_SET -> {}
        }
        return builder.build();
    }

    /** Hides the lease's keys outside the namespace. */
    private LeaseTimeToLiveResponse translateTimeToLiveResponse(LeaseTimeToLiveResponse response) {
        return response.toBuilder()
                .clearKeys()
                .addAllKeys(
                        response.getKeysList().stream()
                                .filter(key -> key.startsWith(prefix))
                                .map(this::stripPrefix)
                                .toList())
                .build();
    }

    private static LeaderKey translateLeaderKey(
            LeaderKey leader, UnaryOperator<ByteString> mapper) {
        return leader.toBuilder()
                .setName(mapper.apply(leader.getName()))
                .setKey(mapper.apply(leader.getKey()))
                .build();
    }

    private MessageTranslation leaderTranslation() {
        return MessageTranslation.of(
                LeaderRequest.parser(),
                request -> request.toBuilder().setName(addPrefix(request.getName())).build(),
                LeaderResponse.parser(),
                response -> response.toBuilder().setKv(stripPrefix(response.getKv())).build());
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

    /** Translates a serialized watch response. */
    public byte[] translateWatchResponse(byte[] message) {
        if (prefix.isEmpty()) {
            return message;
        }
        WatchResponse response = MessageTranslation.parse(WatchResponse.parser(), message);
        return response.toBuilder()
                .clearEvents()
                .addAllEvents(response.getEventsList().stream().map(this::translateEvent).toList())
                .build()
                .toByteArray();
    }

    private Event translateEvent(Event event) {
        Event.Builder builder = event.toBuilder().setKv(stripPrefix(event.getKv()));
        return event.hasPrevKv()
                ? builder.setPrevKv(stripPrefix(event.getPrevKv())).build()
                : builder.build();
    }
}
