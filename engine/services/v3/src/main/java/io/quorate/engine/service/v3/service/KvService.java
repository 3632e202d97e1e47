package io.quorate.engine.service.v3.service;

import static io.quorate.engine.node.settings.MemberSettings.MAX_REQUEST_BYTES;
import static io.quorate.engine.node.settings.MemberSettings.MAX_TXN_OPS;
import static io.quorate.engine.service.v3.response.ResponseStreamer.INLINE_BYTES;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.CompactionResponse;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RangeStreamResponse;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.engine.node.Node;
import io.quorate.engine.service.v3.config.ServiceSettings;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.interceptor.AuthInterceptor;
import io.quorate.engine.service.v3.response.ResponseStreamer;
import io.quorate.engine.service.v3.tracing.CallTrace;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.RangeStream;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.mvcc.RevisionPins;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The KV service. Validates each request, proposes it or reads the state, and converts the result
 * to a response. The semantics are defined entirely by the state machine.
 */
public final class KvService extends KVGrpc.KVImplBase {
    private static final Duration MAX_THROTTLE_WAIT = Duration.ofSeconds(5);

    private final Node node;
    private final AuthInterceptor authenticator;
    private final ServiceSettings settings;
    private final Responses responses;
    private final ResponseStreamer streamer;
    private final ReadMetrics readMetrics;
    private final ScanExecutor scans = new ScanExecutor(Runtime.getRuntime().availableProcessors());
    private final TxnThrottle txnThrottle;

    public KvService(
            Node node,
            AuthInterceptor authenticator,
            ServiceSettings settings,
            Responses responses,
            ResponseStreamer streamer,
            ReadMetrics readMetrics) {
        this.node = node;
        this.authenticator = authenticator;
        this.settings = settings;
        this.responses = responses;
        this.streamer = streamer;
        this.readMetrics = readMetrics;
        this.txnThrottle = new TxnThrottle(node, scans, MAX_THROTTLE_WAIT);
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
        UnaryCalls.respondOrStream(
                observer,
                () -> {
                    var query = new RangeQuery(request);
                    RequestValidator.checkSortOptions(query);
                    RequestValidator.check(query);
                    BooleanSupplier isCancelled = UnaryCalls.cancellationCheck(observer);
                    return KvReader.retryIfPinLost(
                            () ->
                                    readMetrics.timeRange(() ->
                                            range(query, request.getSerializable(), isCancelled)),
                            result ->
                                    result.deferred() == null
                                            ? responses.range(result)
                                            : streamer.range(result, isCancelled));
                });
    }

    private RangeResult range(RangeQuery query, boolean serializable, BooleanSupplier isCancelled) {
        awaitReadable(serializable);
        Supplier<RangeResult> lookup =
                () -> node.state().kv().range(query, INLINE_BYTES, isCancelled);
        return authorizedRead(
                caller -> authenticator.authState().requireRead(caller, query),
                () -> readMetrics.timeLookup(() -> scans.read(query, isCancelled, lookup)));
    }

    @Override
    public void rangeStream(RangeRequest request, StreamObserver<RangeStreamResponse> observer) {
        ServerCallStreamObserver<RangeStreamResponse> stream =
                (ServerCallStreamObserver<RangeStreamResponse>) observer;
        RangeStreamSender sender = new RangeStreamSender(responses, streamer, stream);
        stream.setOnCancelHandler(() -> {});
        stream.setOnReadyHandler(sender);
        try {
            var query = new RangeQuery(request);
            RequestValidator.checkSortOptions(query);
            RequestValidator.checkRangeStream(query);
            awaitReadable(request.getSerializable());
            Caller caller = authenticator.currentCaller();
            authenticator.authState().requireRead(caller, query);
            sender.begin(
                    new RangeStream(node.state().kv(), query, settings.get(MAX_REQUEST_BYTES)),
                    () -> authenticator.authState().requireCurrentRevision(caller));
        } catch (RuntimeException failure) {
            observer.onError(GrpcStatuses.status(failure).asRuntimeException());
        }
    }

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> observer) {
        UnaryCalls.respondOrStream(
                observer,
                () -> {
                    var put = new Command.Put(request);
                    RequestValidator.check(put);
                    if (!put.request().getPrevKv()) {
                        return responses.put((Result.Put) propose(put, observer));
                    }
                    return proposeAndRead(
                            put, observer, result -> responses.put((Result.Put) result));
                });
    }

    @Override
    public void deleteRange(
            DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> observer) {
        UnaryCalls.respondOrStream(
                observer,
                () -> {
                    var delete = new Command.DeleteRange(request);
                    RequestValidator.check(delete);
                    return proposeAndRead(
                            delete,
                            observer,
                            result -> responses.deleteRange((Result.DeleteRange) result));
                });
    }

    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> observer) {
        UnaryCalls.respondOrStream(observer, () -> respondToTxn(request, observer));
    }

    @Override
    public void compact(CompactionRequest request, StreamObserver<CompactionResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    authenticator.requireRootToPropose();
                    return responses.compact(compact(new Command.Compact(request)));
                });
    }

    /** Executes a transaction. A read-only transaction bypasses the Raft log. */
    private Object respondToTxn(TxnRequest request, StreamObserver<?> observer) {
        var txn = new Command.Txn(request);
        EnumValidator.check(txn);
        RequestValidator.check(txn, settings.get(MAX_TXN_OPS));
        if (!RequestValidator.isReadOnly(txn)) {
            return proposeAndRead(txn, observer, result -> responses.txn((Result.Txn) result));
        }
        awaitReadable(RequestValidator.isSerializable(txn));
        BooleanSupplier isCancelled = UnaryCalls.cancellationCheck(observer);
        return KvReader.retryIfPinLost(
                () -> readOnlyTxn(txn, isCancelled),
                result ->
                        result.deferredRevision() == DeferredRange.NONE
                                ? responses.txn(result)
                                : streamer.readOnlyTxn(result, isCancelled));
    }

    private Result.Txn readOnlyTxn(Command.Txn txn, BooleanSupplier isCancelled) {
        Supplier<Result.Txn> read = () -> node.state().kv().txn(txn, INLINE_BYTES, isCancelled);
        return authorizedRead(
                caller -> node.state().requirePermission(caller, txn),
                () -> readMetrics.timeReadOnlyTxn(() -> scans.read(txn, isCancelled, read)));
    }

    /**
     * Proposes a command whose result may contain key-values, and returns its response.
     *
     * @param toMessage converts a result that has no deferred ranges
     */
    private Object proposeAndRead(
            Command command, StreamObserver<?> observer, Function<Result, Object> toMessage) {
        RevisionPins.Pin pin = node.state().kv().pinReadableRevisions();
        try (pin) {
            Result result = propose(command, observer);
            return result.deferredRevision() == DeferredRange.NONE
                    ? toMessage.apply(result)
                    : streamer.applied(result, UnaryCalls.cancellationCheck(observer));
        }
    }

    private Result.Compact compact(Command.Compact compact) {
        Result.Compact result =
                (Result.Compact) CallTrace.propose(node, compact, authenticator.currentCaller());
        if (compact.request().getPhysical()) {
            node.state().kv().whenCompacted(compact.request().getRevision()).join();
        }
        return result;
    }

    private Result propose(Command command, StreamObserver<?> observer) {
        Caller caller = authenticator.currentCaller();
        BooleanSupplier isCancelled = UnaryCalls.cancellationCheck(observer);
        Supplier<Result> proposal = () -> CallTrace.propose(node, command, caller);
        return switch (command) {
            case Command.Txn txn -> txnThrottle.propose(txn, caller, isCancelled, proposal);
            case Command.Put put -> txnThrottle.propose(put, caller, isCancelled, proposal);
            default -> proposal.get();
        };
    }

    /**
     * Runs a read after checking the caller's permission. Afterwards checks that the auth revision
     * is unchanged, because the read might otherwise have seen data written after the permission
     * was revoked.
     */
    private <T> T authorizedRead(Consumer<Caller> permissionCheck, Supplier<T> read) {
        Caller caller = authenticator.currentCaller();
        permissionCheck.accept(caller);
        T response = read.get();
        authenticator.authState().requireCurrentRevision(caller);
        return response;
    }

    /** Waits for the ReadIndex unless the read is serializable. */
    private void awaitReadable(boolean serializable) {
        if (!serializable) {
            CallTrace.awaitReadBarrier(node);
        }
    }
}
