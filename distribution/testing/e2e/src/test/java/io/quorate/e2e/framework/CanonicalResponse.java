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
 * a streamed range; and gRPC's own error text for an oversized message.
 */
public record CanonicalResponse(String code, String text) {
    private static final int TIMEOUT_SECONDS = 60;

    /** Sends an operation and returns a future for its normalized response. */
    public static CompletableFuture<CanonicalResponse> send(
            EtcdClient client, ApiOperation operation) {
        return switch (operation) {
            case ApiOperation.Range(var request) ->
                    unary(client.kv.range(request), response -> canonical(request, response));
            case ApiOperation.RangeStream(var request) -> stream(client, request);
            case ApiOperation.Put(var request) ->
                    unary(client.kv.put(request), CanonicalResponse::canonical);
            case ApiOperation.Delete(var request) ->
                    unary(client.kv.deleteRange(request), CanonicalResponse::canonical);
            case ApiOperation.Txn(var request) ->
                    unary(client.kv.txn(request), response -> canonical(request, response));
            case ApiOperation.Compact(var request) ->
                    unary(client.kv.compact(request), CanonicalResponse::canonical);
            case ApiOperation.Grant(var request) ->
                    unary(client.lease.leaseGrant(request), CanonicalResponse::canonical);
            case ApiOperation.Revoke(var request) ->
                    unary(client.lease.leaseRevoke(request), CanonicalResponse::canonical);
            case ApiOperation.TimeToLive(var request) ->
                    unary(client.lease.leaseTimeToLive(request), CanonicalResponse::canonical);
            case ApiOperation.Leases(var request) ->
                    unary(client.lease.leaseLeases(request), CanonicalResponse::canonical);
            case ApiOperation.HashKv(var request) ->
                    unary(client.maintenance.hashKV(request), CanonicalResponse::canonical);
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
        return new CanonicalResponse("OK", print(message));
    }

    /**
     * Formats a message on one line. Two messages have the same text if and only if they are equal.
     */
    public static String print(Message message) {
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

    private static <T extends Message> CompletableFuture<CanonicalResponse> unary(
            ListenableFuture<T> call, java.util.function.Function<T, Message> canonical) {
        CompletableFuture<CanonicalResponse> future = new CompletableFuture<>();
        call.addListener(
                () -> {
                    try {
                        future.complete(ok(canonical.apply(call.get())));
                    } catch (ExecutionException e) {
                        future.complete(failed(e.getCause()));
                    } catch (InterruptedException | RuntimeException e) {
                        future.completeExceptionally(e);
                    }
                },
                Runnable::run);
        return future.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private static CompletableFuture<CanonicalResponse> stream(
            EtcdClient client, RangeRequest request) {
        CompletableFuture<CanonicalResponse> future = new CompletableFuture<>();
        client.kvAsync.rangeStream(
                request,
                new StreamObserver<RangeStreamResponse>() {
                    private final RangeResponse.Builder merged = RangeResponse.newBuilder();
                    private int headers;

                    @Override
                    public void onNext(RangeStreamResponse chunk) {
                        if (chunk.getRangeResponse().hasHeader()) headers++;
                        merged.mergeFrom(chunk.getRangeResponse());
                    }

                    @Override
                    public void onError(Throwable cause) {
                        future.complete(failed(cause));
                    }

                    @Override
                    public void onCompleted() {
                        CanonicalResponse combined = ok(canonical(request, merged.build()));
                        future.complete(
                                new CanonicalResponse(
                                        "OK", combined.text + " headers: " + headers));
                    }
                });
        return future.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private static ResponseHeader canonical(ResponseHeader header) {
        return header.toBuilder().clearClusterId().clearMemberId().clearRaftTerm().build();
    }

    private static PutResponse canonical(PutResponse response) {
        return response.toBuilder().setHeader(canonical(response.getHeader())).build();
    }

    private static DeleteRangeResponse canonical(DeleteRangeResponse response) {
        return response.toBuilder().setHeader(canonical(response.getHeader())).build();
    }

    private static CompactionResponse canonical(CompactionResponse response) {
        return response.toBuilder().setHeader(canonical(response.getHeader())).build();
    }

    private static LeaseGrantResponse canonical(LeaseGrantResponse response) {
        return response.toBuilder().setHeader(canonical(response.getHeader())).build();
    }

    private static LeaseRevokeResponse canonical(LeaseRevokeResponse response) {
        return response.toBuilder().setHeader(canonical(response.getHeader())).build();
    }

    private static HashKVResponse canonical(HashKVResponse response) {
        return response.toBuilder().setHeader(canonical(response.getHeader())).build();
    }

    private static LeaseTimeToLiveResponse canonical(LeaseTimeToLiveResponse response) {
        List<ByteString> keys = new ArrayList<>(response.getKeysList());
        keys.sort(ByteString.unsignedLexicographicalComparator());
        return response.toBuilder()
                .setHeader(canonical(response.getHeader()))
                .setTTL(Math.min(response.getTTL(), 0))
                .clearKeys()
                .addAllKeys(keys)
                .build();
    }

    private static LeaseLeasesResponse canonical(LeaseLeasesResponse response) {
        List<LeaseStatus> leases = new ArrayList<>(response.getLeasesList());
        leases.sort(Comparator.comparingLong(LeaseStatus::getID));
        return response.toBuilder()
                .setHeader(canonical(response.getHeader()))
                .clearLeases()
                .addAllLeases(leases)
                .build();
    }

    private static TxnResponse canonical(TxnRequest request, TxnResponse response) {
        TxnResponse.Builder canonical = response.toBuilder();
        if (response.hasHeader()) canonical.setHeader(canonical(response.getHeader()));
        List<RequestOp> executedBranch =
                response.getSucceeded() ? request.getSuccessList() : request.getFailureList();
        // A response count that does not match the branch is left as is, and shows up as a
        // difference.
        for (int i = 0; i < Math.min(executedBranch.size(), response.getResponsesCount()); i++) {
            RequestOp op = executedBranch.get(i);
            ResponseOp.Builder inner = canonical.getResponsesBuilder(i);
            if (op.hasRequestRange() && inner.hasResponseRange()) {
                inner.setResponseRange(canonical(op.getRequestRange(), inner.getResponseRange()));
            } else if (op.hasRequestTxn() && inner.hasResponseTxn()) {
                inner.setResponseTxn(canonical(op.getRequestTxn(), inner.getResponseTxn()));
            }
        }
        return canonical.build();
    }

    static RangeResponse canonical(RangeRequest request, RangeResponse response) {
        RangeResponse.Builder canonical = response.toBuilder();
        if (response.hasHeader()) canonical.setHeader(canonical(response.getHeader()));
        if (request.getSortTarget() == RangeRequest.SortTarget.KEY) return canonical.build();
        canonical.clearKvs().addAllKvs(normalizeTies(request, response));
        return canonical.build();
    }

    /**
     * Orders ties of the sort target by key. Ties that the limit cut through are reduced to their
     * sort target.
     */
    private static List<KeyValue> normalizeTies(RangeRequest request, RangeResponse response) {
        List<KeyValue> kvs = response.getKvsList();
        List<KeyValue> canonical = new ArrayList<>();
        for (int from = 0; from < kvs.size(); ) {
            Object target = target(request, kvs.get(from));
            int to = from;
            while (to < kvs.size() && target(request, kvs.get(to)).equals(target)) to++;
            List<KeyValue> ties = new ArrayList<>(kvs.subList(from, to));
            if (to == kvs.size() && response.getMore()) {
                ties.replaceAll(kv -> onlyTarget(request, kv));
            } else {
                ties.sort(
                        Comparator.comparing(
                                KeyValue::getKey, ByteString.unsignedLexicographicalComparator()));
            }
            canonical.addAll(ties);
            from = to;
        }
        return canonical;
    }

    private static Object target(RangeRequest request, KeyValue kv) {
        return switch (request.getSortTarget()) {
            case VERSION -> kv.getVersion();
            case CREATE -> kv.getCreateRevision();
            case MOD -> kv.getModRevision();
            // With keys_only the values are omitted, so all entries are ties.
            case VALUE -> kv.getValue();
            case KEY, UNRECOGNIZED -> kv.getKey();
        };
    }

    private static KeyValue onlyTarget(RangeRequest request, KeyValue kv) {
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
            CompletableFuture<CanonicalResponse> call, String server, ApiOperation operation) {
        try {
            return call.get();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        } catch (ExecutionException e) {
            boolean timedOut = e.getCause() instanceof TimeoutException;
            String problem =
                    timedOut ? "no response within " + TIMEOUT_SECONDS + " s" : "invalid response";
            throw new AssertionError(
                    server + ": " + problem + " for " + print(operation.request()), e);
        }
    }
}
