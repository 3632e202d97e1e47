package io.quorate.engine.service.v3.rpc;

import com.google.protobuf.ByteString;

import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.engine.service.tracing.RequestTrace;
import io.quorate.engine.service.tracing.TraceSpan;
import io.quorate.engine.service.tracing.Tracer;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.state.watch.WatchMessage;
import io.quorate.engine.state.watch.WatchQuery;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Starts the spans of calls and of etcd's operations. Fields are listed explicitly per request
 * type, so a new field cannot leak a value or a password into a trace.
 */
public final class OperationSpans {
    private static final Metadata.Key<String> TRACEPARENT =
            Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> TRACESTATE =
            Metadata.Key.of("tracestate", Metadata.ASCII_STRING_MARSHALLER);
    private static final byte[] MIN_KEY = {0};

    private OperationSpans() {}

    /**
     * Starts the server span of a call. Returns null if the call is not sampled.
     *
     * @param longLived whether the call may stay open indefinitely
     */
    static @Nullable RequestTrace startCall(
            Tracer tracer, ServerCall<?, ?> call, Metadata headers, boolean longLived) {
        String method = call.getMethodDescriptor().getFullMethodName();
        TraceSpan span =
                tracer.startCall(
                        method, headers.get(TRACEPARENT), headers.get(TRACESTATE), longLived);
        if (span == null) return null;
        span.set("rpc.system.name", "grpc").set("rpc.method", method);
        if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR)
                instanceof InetSocketAddress local) {
            String address =
                    local.getAddress() == null
                            ? local.getHostString()
                            : local.getAddress().getHostAddress();
            span.set("server.address", address).set("server.port", local.getPort());
        }
        return new RequestTrace(span);
    }

    /** Starts or ends the span of a watcher, if a message is the first or the last for it. */
    public static void onWatchMessage(RequestTrace trace, WatchMessage message) {
        switch (message) {
            case WatchMessage.Created created ->
                    trace.startWatch(
                            created.watchId(), parent -> startWatch(parent, created.query()));
            case WatchMessage.Canceled canceled -> trace.endWatch(canceled.watchId());
            case WatchMessage.Compacted compacted -> trace.endWatch(compacted.watchId());
            default -> {}
        }
    }

    /** Starts the span for a request. Returns null if its type has none, or memory is exhausted. */
    static @Nullable TraceSpan start(TraceSpan parent, String method, Object request) {
        return switch (request) {
            case PutRequest put ->
                    startChild(parent, "put", span -> span.set("key", bytes(put.getKey())));
            case RangeRequest range
                    when method.equals(KVGrpc.getRangeStreamMethod().getFullMethodName()) ->
                    startChild(parent, "range_streaming", span -> describe(span, range));
            case RangeRequest range ->
                    startChild(
                            parent,
                            "range",
                            span -> {
                                describe(span, range);
                                span.set("keys_only", range.getKeysOnly());
                            });
            case DeleteRangeRequest delete ->
                    startChild(
                            parent,
                            "delete_range",
                            span ->
                                    span.set("range_begin", bytes(delete.getKey()))
                                            .set("range_end", bytes(delete.getRangeEnd())));
            case TxnRequest txn -> startChild(parent, "txn", span -> describe(span, txn));
            case CompactionRequest compact ->
                    startChild(
                            parent,
                            "compact",
                            span ->
                                    span.set("is_physical", compact.getPhysical())
                                            .set("rev", compact.getRevision()));
            case LeaseGrantRequest grant ->
                    startChild(
                            parent,
                            "lease_grant",
                            span -> span.set("id", grant.getID()).set("ttl", grant.getTTL()));
            case LeaseRevokeRequest revoke ->
                    startChild(parent, "lease_revoke", span -> span.set("id", revoke.getID()));
            default -> null;
        };
    }

    /** Starts the span of a watcher. As in etcd, an unbounded range has an empty end. */
    private static @Nullable TraceSpan startWatch(TraceSpan parent, WatchQuery query) {
        byte[] key = query.key().length == 0 ? MIN_KEY : query.key();
        byte[] rangeEnd = Arrays.equals(query.rangeEnd(), MIN_KEY) ? new byte[0] : query.rangeEnd();
        return startChild(
                parent,
                "watch",
                span ->
                        span.set("key", key)
                                .set("range_end", rangeEnd)
                                .set("start_rev", query.startRevision())
                                .set("progress_notify", query.progressNotify())
                                .set("prev_kv", query.prevKv())
                                .set("fragment", query.fragment()));
    }

    private static @Nullable TraceSpan startChild(
            TraceSpan parent, String name, Consumer<TraceSpan> attributes) {
        TraceSpan span = parent.startOperation(name);
        if (span != null) attributes.accept(span);
        return span;
    }

    private static void describe(TraceSpan span, RangeRequest range) {
        span.set("range_begin", bytes(range.getKey()))
                .set("range_end", bytes(range.getRangeEnd()))
                .set("rev", range.getRevision())
                .set("limit", range.getLimit())
                .set("count_only", range.getCountOnly());
    }

    private static void describe(TraceSpan span, TxnRequest txn) {
        List<RequestOp> success = txn.getSuccessList();
        long firstLease =
                success.stream()
                        .filter(RequestOp::hasRequestPut)
                        .mapToLong(op -> op.getRequestPut().getLease())
                        .findFirst()
                        .orElse(-1);
        String firstType =
                success.stream()
                        .map(OperationSpans::typeOf)
                        .filter(type -> !type.isEmpty())
                        .findFirst()
                        .orElse("");
        boolean readOnly =
                Stream.concat(success.stream(), txn.getFailureList().stream())
                        .allMatch(RequestOp::hasRequestRange);
        span.set("compare_first_key", firstKey(txn.getCompareList().stream().map(Compare::getKey)))
                .set("success_first_key", firstKey(success.stream().map(OperationSpans::keyOf)))
                .set("success_first_type", firstType)
                .set("success_first_lease", firstLease)
                .set("compare_len", txn.getCompareCount())
                .set("success_len", txn.getSuccessCount())
                .set("failure_len", txn.getFailureCount())
                .set("read_only", readOnly);
    }

    private static byte[] firstKey(Stream<ByteString> keys) {
        return bytes(keys.filter(key -> !key.isEmpty()).findFirst().orElse(ByteString.EMPTY));
    }

    private static ByteString keyOf(RequestOp op) {
        return switch (op.getRequestCase()) {
            case REQUEST_PUT -> op.getRequestPut().getKey();
            case REQUEST_RANGE -> op.getRequestRange().getKey();
            case REQUEST_DELETE_RANGE -> op.getRequestDeleteRange().getKey();
            case REQUEST_TXN, REQUEST_NOT_SET -> ByteString.EMPTY;
        };
    }

    private static String typeOf(RequestOp op) {
        return switch (op.getRequestCase()) {
            case REQUEST_PUT -> "put";
            case REQUEST_RANGE -> "range";
            case REQUEST_DELETE_RANGE -> "delete_range";
            case REQUEST_TXN -> "txn";
            case REQUEST_NOT_SET -> "";
        };
    }

    private static byte[] bytes(ByteString key) {
        return ZeroCopyBytes.of(key);
    }
}
