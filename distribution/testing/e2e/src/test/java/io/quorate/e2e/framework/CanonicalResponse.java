package io.quorate.e2e.framework;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.CompactionResponse;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.HashKVResponse;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseLeasesResponse;
import io.quorate.api.proto.LeaseRevokeResponse;
import io.quorate.api.proto.LeaseStatus;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RangeStreamResponse;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.ResponseOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A response normalized so that two correct servers produce identical text.
 *
 * <p>Normalization removes what may legitimately differ: the header's {@code cluster_id}, {@code
 * member_id} and {@code raft_term}; a lease's remaining TTL; the order of leases and of a lease's
 * keys; the order of ties in a sorted range, and which of them a limit includes; the chunk sizes of
 * a streamed range; the leases in a keys-only range, which etcd 3.7 omits; and gRPC's own error
 * text for an oversized message.
 */
public record CanonicalResponse(String code, String text) {
    private static final int TIMEOUT_SECONDS = 60;

    /** Sends an operation and returns a future for its normalized response. */
    public static CompletableFuture<CanonicalResponse> send(
            EtcdClient client, ApiOperation operation) {
        return switch (operation) {
            case ApiOperation.Range(var request) ->
                    normalizeUnary(
                            client.kv.range(request), response -> normalize(request, response));
            case ApiOperation.RangeStream(var request) -> sendRangeStream(client, request);
            case ApiOperation.Put(var request) ->
                    normalizeUnary(client.kv.put(request), CanonicalResponse::normalize);
            case ApiOperation.Delete(var request) ->
                    normalizeUnary(client.kv.deleteRange(request), CanonicalResponse::normalize);
            case ApiOperation.Txn(var request) ->
                    normalizeUnary(
                            client.kv.txn(request), response -> normalize(request, response));
            case ApiOperation.Compact(var request) ->
                    normalizeUnary(client.kv.compact(request), CanonicalResponse::normalize);
            case ApiOperation.Grant(var request) ->
                    normalizeUnary(client.lease.leaseGrant(request), CanonicalResponse::normalize);
            case ApiOperation.Revoke(var request) ->
                    normalizeUnary(client.lease.leaseRevoke(request), CanonicalResponse::normalize);
            case ApiOperation.TimeToLive(var request) ->
                    normalizeUnary(
                            client.lease.leaseTimeToLive(request), CanonicalResponse::normalize);
            case ApiOperation.Leases(var request) ->
                    normalizeUnary(client.lease.leaseLeases(request), CanonicalResponse::normalize);
            case ApiOperation.HashKv(var request) ->
                    normalizeUnary(
                            client.maintenance.hashKV(request), CanonicalResponse::normalize);
        };
    }

    public boolean ok() {
        return code.equals("OK");
    }

    /** Returns the header revision, or 0 if there is none. */
    long revision() {
        var matcher = java.util.regex.Pattern.compile("^header \\{ revision: (\\d+)").matcher(text);
        return matcher.find() ? Long.parseLong(matcher.group(1)) : 0;
    }

    @Override
    public String toString() {
        return code + " " + text;
    }

    private static CanonicalResponse ok(Message message) {
        return new CanonicalResponse("OK", format(message));
    }

    /**
     * Formats a message on one line. Two messages have the same text if and only if they are equal.
     */
    public static String format(Message message) {
        return TextFormat.printer().emittingSingleLine(true).printToString(message);
    }

    static CanonicalResponse failed(Throwable cause) {
        Status status = Status.fromThrowable(cause);
        boolean fromGrpcLibrary =
                status.getCode() == Status.Code.RESOURCE_EXHAUSTED
                        && !String.valueOf(status.getDescription()).startsWith("etcdserver: ");
        return new CanonicalResponse(
                status.getCode().name(),
                fromGrpcLibrary ? "(rejected by gRPC)" : String.valueOf(status.getDescription()));
    }

    private static <T extends Message> CompletableFuture<CanonicalResponse> normalizeUnary(
            ListenableFuture<T> responseFuture,
            java.util.function.Function<T, Message> normalizer) {
        CompletableFuture<CanonicalResponse> future = new CompletableFuture<>();
        responseFuture.addListener(
                () -> {
                    try {
                        future.complete(ok(normalizer.apply(responseFuture.get())));
                    } catch (ExecutionException e) {
                        future.complete(failed(e.getCause()));
                    } catch (InterruptedException | RuntimeException e) {
                        future.completeExceptionally(e);
                    }
                },
                Runnable::run);
        return future.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private static CompletableFuture<CanonicalResponse> sendRangeStream(
            EtcdClient client, RangeRequest request) {
        CompletableFuture<CanonicalResponse> future = new CompletableFuture<>();
        client.kvAsync.rangeStream(
                request,
                new StreamObserver<RangeStreamResponse>() {
                    private final RangeResponse.Builder merged = RangeResponse.newBuilder();
                    private int headerCount;

                    @Override
                    public void onNext(RangeStreamResponse chunk) {
                        if (chunk.getRangeResponse().hasHeader()) headerCount++;
                        merged.mergeFrom(chunk.getRangeResponse());
                    }

                    @Override
                    public void onError(Throwable cause) {
                        future.complete(failed(cause));
                    }

                    @Override
                    public void onCompleted() {
                        CanonicalResponse combined = ok(normalize(request, merged.build()));
                        future.complete(
                                new CanonicalResponse(
                                        "OK", combined.text + " headers: " + headerCount));
                    }
                });
        return future.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private static ResponseHeader normalize(ResponseHeader header) {
        return header.toBuilder().clearClusterId().clearMemberId().clearRaftTerm().build();
    }

    private static PutResponse normalize(PutResponse response) {
        return response.toBuilder().setHeader(normalize(response.getHeader())).build();
    }

    private static DeleteRangeResponse normalize(DeleteRangeResponse response) {
        return response.toBuilder().setHeader(normalize(response.getHeader())).build();
    }

    private static CompactionResponse normalize(CompactionResponse response) {
        return response.toBuilder().setHeader(normalize(response.getHeader())).build();
    }

    private static LeaseGrantResponse normalize(LeaseGrantResponse response) {
        return response.toBuilder().setHeader(normalize(response.getHeader())).build();
    }

    private static LeaseRevokeResponse normalize(LeaseRevokeResponse response) {
        return response.toBuilder().setHeader(normalize(response.getHeader())).build();
    }

    private static HashKVResponse normalize(HashKVResponse response) {
        return response.toBuilder().setHeader(normalize(response.getHeader())).build();
    }

    private static LeaseTimeToLiveResponse normalize(LeaseTimeToLiveResponse response) {
        List<ByteString> keys = new ArrayList<>(response.getKeysList());
        keys.sort(ByteString.unsignedLexicographicalComparator());
        return response.toBuilder()
                .setHeader(normalize(response.getHeader()))
                .setTTL(Math.min(response.getTTL(), 0))
                .clearKeys()
                .addAllKeys(keys)
                .build();
    }

    private static LeaseLeasesResponse normalize(LeaseLeasesResponse response) {
        List<LeaseStatus> leases = new ArrayList<>(response.getLeasesList());
        leases.sort(Comparator.comparingLong(LeaseStatus::getID));
        return response.toBuilder()
                .setHeader(normalize(response.getHeader()))
                .clearLeases()
                .addAllLeases(leases)
                .build();
    }

    private static TxnResponse normalize(TxnRequest request, TxnResponse response) {
        TxnResponse.Builder normalized = response.toBuilder();
        if (response.hasHeader()) normalized.setHeader(normalize(response.getHeader()));
        List<RequestOp> executedBranch =
                response.getSucceeded() ? request.getSuccessList() : request.getFailureList();
        // A response count that does not match the branch is left as is, and shows up as a
        // difference.
        for (int i = 0; i < Math.min(executedBranch.size(), response.getResponsesCount()); i++) {
            RequestOp op = executedBranch.get(i);
            ResponseOp.Builder opResponse = normalized.getResponsesBuilder(i);
            if (op.hasRequestRange() && opResponse.hasResponseRange()) {
                opResponse.setResponseRange(
                        normalize(op.getRequestRange(), opResponse.getResponseRange()));
            } else if (op.hasRequestTxn() && opResponse.hasResponseTxn()) {
                opResponse.setResponseTxn(
                        normalize(op.getRequestTxn(), opResponse.getResponseTxn()));
            }
        }
        return normalized.build();
    }

    static RangeResponse normalize(RangeRequest request, RangeResponse response) {
        RangeResponse.Builder normalized = response.toBuilder();
        if (response.hasHeader()) normalized.setHeader(normalize(response.getHeader()));
        if (request.getSortTarget() != RangeRequest.SortTarget.KEY) {
            normalized.clearKvs().addAllKvs(normalizeTies(request, response));
        }
        if (request.getKeysOnly()) {
            normalized.getKvsBuilderList().forEach(KeyValue.Builder::clearLease);
        }
        return normalized.build();
    }

    /**
     * Orders entries with equal sort values by key. If the limit may have truncated the last group
     * of ties, its entries are reduced to their sort value, because which of them are returned is
     * unspecified.
     */
    private static List<KeyValue> normalizeTies(RangeRequest request, RangeResponse response) {
        List<KeyValue> kvs = response.getKvsList();
        List<KeyValue> normalized = new ArrayList<>();
        for (int from = 0; from < kvs.size(); ) {
            Object target = sortTargetValue(request, kvs.get(from));
            int to = from;
            while (to < kvs.size() && sortTargetValue(request, kvs.get(to)).equals(target)) to++;
            List<KeyValue> ties = new ArrayList<>(kvs.subList(from, to));
            if (to == kvs.size() && response.getMore()) {
                ties.replaceAll(kv -> retainSortTarget(request, kv));
            } else {
                ties.sort(
                        Comparator.comparing(
                                KeyValue::getKey, ByteString.unsignedLexicographicalComparator()));
            }
            normalized.addAll(ties);
            from = to;
        }
        return normalized;
    }

    private static Object sortTargetValue(RangeRequest request, KeyValue kv) {
        return switch (request.getSortTarget()) {
            case VERSION -> kv.getVersion();
            case CREATE -> kv.getCreateRevision();
            case MOD -> kv.getModRevision();
            // With keys_only the values are omitted, so all entries are ties.
            case VALUE -> kv.getValue();
            case KEY, UNRECOGNIZED -> kv.getKey();
        };
    }

    private static KeyValue retainSortTarget(RangeRequest request, KeyValue kv) {
        return switch (request.getSortTarget()) {
            case VERSION -> KeyValue.newBuilder().setVersion(kv.getVersion()).build();
            case CREATE -> KeyValue.newBuilder().setCreateRevision(kv.getCreateRevision()).build();
            case MOD -> KeyValue.newBuilder().setModRevision(kv.getModRevision()).build();
            case VALUE -> KeyValue.newBuilder().setValue(kv.getValue()).build();
            case KEY, UNRECOGNIZED -> kv;
        };
    }

    /** Waits for the response, and fails the test if it does not arrive. */
    public static CanonicalResponse await(
            CompletableFuture<CanonicalResponse> responseFuture,
            String server,
            ApiOperation operation) {
        try {
            return responseFuture.get();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        } catch (ExecutionException e) {
            boolean timedOut = e.getCause() instanceof TimeoutException;
            String problem =
                    timedOut ? "no response within " + TIMEOUT_SECONDS + " s" : "invalid response";
            throw new AssertionError(
                    server + ": " + problem + " for " + format(operation.request()), e);
        }
    }
}
