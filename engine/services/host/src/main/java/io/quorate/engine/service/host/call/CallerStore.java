package io.quorate.engine.service.host.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.quorate.api.http.grpc.server.LocalCall;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.LeaseRevokeResponse;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchRequest;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.spi.service.KeyValue;
import io.quorate.spi.service.Page;
import io.quorate.spi.service.Store;
import io.quorate.spi.service.StoreException;
import io.quorate.spi.service.Watch;
import io.quorate.spi.service.WatchListener;

import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** The store of one call. It only translates: every check is made by the v3 services. */
final class CallerStore implements Store {
    /** As a key, the first of all keys. As a range end, no end. */
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    private final CallScope scope;

    CallerStore(CallScope scope) {
        this.scope = scope;
    }

    @Override
    public String user() {
        if (PluginRunner.isInOtherCall(this)) {
            throw new IllegalStateException("this Store belongs to another call");
        }
        return scope.user();
    }

    @Override
    public Optional<KeyValue> get(String key) {
        return range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)))
                .entries()
                .stream()
                .findFirst();
    }

    @Override
    public Page list(String prefix, String after, int limit) {
        if (limit < 1 || limit > MAX_PAGE_KEYS) {
            throw new IllegalArgumentException("limit must be 1 to " + MAX_PAGE_KEYS);
        }
        if (!after.isEmpty() && !after.startsWith(prefix)) {
            throw new IllegalArgumentException("after must start with the prefix");
        }
        ByteString start =
                after.isEmpty() ? startOf(prefix) : ByteString.copyFromUtf8(after).concat(ZERO);
        return range(
                RangeRequest.newBuilder().setKey(start).setRangeEnd(endOf(prefix)).setLimit(limit));
    }

    private Page range(RangeRequest.Builder request) {
        RangeResponse response =
                call(KVGrpc.getRangeMethod(), request.build(), RangeResponse.getDefaultInstance());
        return new Page(
                response.getKvsList().stream().map(Results::convert).toList(),
                response.getHeader().getRevision(),
                response.getMore());
    }

    @Override
    public long put(String key, byte[] value, long lease) {
        return write(
                        KVGrpc.getPutMethod(),
                        putRequest(key, value, lease),
                        PutResponse.getDefaultInstance())
                .getHeader()
                .getRevision();
    }

    @Override
    public boolean compareAndPut(String key, long modRevision, byte[] value, long lease) {
        PutRequest put = putRequest(key, value, lease);
        TxnRequest request =
                TxnRequest.newBuilder()
                        .addCompare(
                                Compare.newBuilder()
                                        .setKey(put.getKey())
                                        .setTarget(Compare.CompareTarget.MOD)
                                        .setResult(Compare.CompareResult.EQUAL)
                                        .setModRevision(modRevision))
                        .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                        .build();
        return write(KVGrpc.getTxnMethod(), request, TxnResponse.getDefaultInstance())
                .getSucceeded();
    }

    private static PutRequest putRequest(String key, byte[] value, long lease) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(value))
                .setLease(lease)
                .build();
    }

    @Override
    public boolean delete(String key) {
        var request = DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        return write(
                                KVGrpc.getDeleteRangeMethod(),
                                request,
                                DeleteRangeResponse.getDefaultInstance())
                        .getDeleted()
                > 0;
    }

    @Override
    public long grantLease(long ttlSeconds) {
        var request = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
        return write(
                        LeaseGrpc.getLeaseGrantMethod(),
                        request,
                        LeaseGrantResponse.getDefaultInstance())
                .getID();
    }

    @Override
    public long renewLease(long lease) {
        var request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        return Math.max(
                0,
                call(
                                LeaseGrpc.getLeaseKeepAliveMethod(),
                                request,
                                LeaseKeepAliveResponse.getDefaultInstance())
                        .getTTL());
    }

    @Override
    public boolean revokeLease(long lease) {
        try {
            write(
                    LeaseGrpc.getLeaseRevokeMethod(),
                    LeaseRevokeRequest.newBuilder().setID(lease).build(),
                    LeaseRevokeResponse.getDefaultInstance());
            return true;
        } catch (StoreException e) {
            if (e.code() == StoreException.Code.NOT_FOUND) return false;
            throw e;
        }
    }

    @Override
    public Watch watch(String prefix, long startRevision, WatchListener listener) {
        if (startRevision < 0) {
            throw new IllegalArgumentException("startRevision must not be negative");
        }
        var request =
                WatchCreateRequest.newBuilder()
                        .setKey(startOf(prefix))
                        .setRangeEnd(endOf(prefix))
                        .setStartRevision(startRevision)
                        .setFragment(true);
        return new WatchDelivery(scope, listener)
                .start(WatchRequest.newBuilder().setCreateRequest(request).build());
    }

    private <ReqT extends Message, RespT extends Message> RespT write(
            MethodDescriptor<ReqT, RespT> method, ReqT request, RespT prototype) {
        scope.markWrite();
        return call(method, request, prototype);
    }

    private <ReqT extends Message, RespT extends Message> RespT call(
            MethodDescriptor<ReqT, RespT> method, ReqT request, RespT prototype) {
        AtomicReference<RespT> response = new AtomicReference<>();
        LocalCall<ReqT, ?> call =
                scope.start(
                        method,
                        request,
                        serialized ->
                                response.set(
                                        Results.read(
                                                serialized,
                                                prototype,
                                                scope.member(),
                                                scope.results())));
        Status status = Results.await(call.status());
        if (!status.isOk()) throw Statuses.toException(status);
        return Objects.requireNonNull(response.get());
    }

    private static ByteString startOf(String prefix) {
        return prefix.isEmpty() ? ZERO : ByteString.copyFromUtf8(prefix);
    }

    private static ByteString endOf(String prefix) {
        return ByteString.copyFrom(KeySpan.prefixEnd(prefix.getBytes(StandardCharsets.UTF_8)));
    }
}
