package io.quorate.engine.service.v3.service;

import static io.quorate.engine.node.proposal.ProposalValidator.validate;
import static io.quorate.engine.service.v3.response.ResponseStreamer.INLINE_BYTES;
import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;
import static io.quorate.engine.settings.MemberSettings.MAX_TXN_OPS;

import com.google.protobuf.Message;

import io.grpc.MethodDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.CompactionResponse;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeStreamResponse;
import io.quorate.api.proto.TxnRequest;
import io.quorate.engine.node.Kv;
import io.quorate.engine.node.Maintenance;
import io.quorate.engine.node.proposal.Validated;
import io.quorate.engine.service.pipeline.Access;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.response.ResponseStreamer;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.service.v3.rpc.Route;
import io.quorate.engine.service.v3.rpc.Rpc;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.RangeStream;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The KV service. Validates each request, proposes it or reads the state, and converts the result
 * to a response. The semantics are defined entirely by the state machine.
 */
public final class KvService {
    private static final Duration MAX_THROTTLE_WAIT = Duration.ofSeconds(5);

    private final Kv kv;
    private final int maxTxnOps;
    private final int maxChunkBytes;
    private final Responses responses;
    private final ResponseStreamer streamer;
    private final ReadMetrics readMetrics;
    private final ScanExecutor scans = new ScanExecutor(Runtime.getRuntime().availableProcessors());
    private final TxnThrottle txnThrottle;

    public KvService(
            Kv kv,
            Maintenance maintenance,
            Configuration settings,
            Responses responses,
            ResponseStreamer streamer,
            ReadMetrics readMetrics) {
        this.kv = kv;
        this.maxTxnOps = settings.get(MAX_TXN_OPS);
        this.maxChunkBytes = settings.get(MAX_REQUEST_BYTES);
        this.responses = responses;
        this.streamer = streamer;
        this.readMetrics = readMetrics;
        this.txnThrottle = new TxnThrottle(kv, maintenance.storage(), scans, MAX_THROTTLE_WAIT);
    }

    /** Returns the methods of this service. */
    public List<Route<?, ?>> routes() {
        return List.of(
                onKeys(KVGrpc.getRangeMethod())
                        .readOnly()
                        .servedByLearnerIf(RangeRequest::getSerializable)
                        .largeUnary(KvService::validateRange, this::range),
                onKeys(KVGrpc.getRangeStreamMethod())
                        .readOnly()
                        .serverStreaming(KvService::validateRangeStream, this::rangeStream),
                onKeys(KVGrpc.getPutMethod())
                        .largeUnary(request -> validate(new Command.Put(request)), this::put),
                onKeys(KVGrpc.getDeleteRangeMethod())
                        .largeUnary(
                                request -> validate(new Command.DeleteRange(request)),
                                this::deleteRange),
                onKeys(KVGrpc.getTxnMethod())
                        .readOnlyIf(KvRequests::isReadOnly)
                        .exemptIf(KvRequests::maintainsLocks)
                        .largeUnary(this::validateTxn, this::txn),
                Rpc.of(KVGrpc.getCompactMethod())
                        .access(Access.ROOT_LINEARIZABLE)
                        .unary(this::compact));
    }

    /** Declares a method whose permission, rate limits and audit record depend on its keys. */
    private static <ReqT extends Message, RespT> Rpc<ReqT, RespT> onKeys(
            MethodDescriptor<ReqT, RespT> method) {
        return Rpc.of(method)
                .access(Access.CHECKED_BY_HANDLER)
                .rateLimited(KvRequests::touchesPrefix)
                .audit(KvRequests::addTargets);
    }

    private static RangeQuery validateRange(RangeRequest request) {
        var query = new RangeQuery(request);
        RequestValidator.checkSortOptions(query);
        RequestValidator.check(query);
        return query;
    }

    private StreamedResponse range(RangeQuery query, RequestContext context) {
        return readMetrics.timeRequest(
                new Command.RangeOp(query),
                read ->
                        streamer.read(
                                () -> new Result.RangeOpResult(readRange(query, context, read)),
                                context::isCancelled));
    }

    private RangeResult readRange(RangeQuery query, RequestContext context, ReadMetrics.Read read) {
        if (!query.request().getSerializable()) context.awaitReadIndex();
        BooleanSupplier isCancelled = context::isCancelled;
        Supplier<RangeResult> lookup = () -> kv.reader().range(query, INLINE_BYTES, isCancelled);
        return context.read(query, () -> read.lookup(() -> scans.read(query, isCancelled, lookup)));
    }

    private static RangeQuery validateRangeStream(RangeRequest request) {
        var query = new RangeQuery(request);
        RequestValidator.checkSortOptions(query);
        RequestValidator.checkRangeStream(query);
        return query;
    }

    private void rangeStream(
            RangeQuery query,
            ServerCallStreamObserver<RangeStreamResponse> stream,
            RequestContext context) {
        if (!query.request().getSerializable()) context.awaitReadIndex();
        Runnable recheck = context.beginRead(query);
        var sender = new RangeStreamSender(streamer, readMetrics, stream, context::isCancelled);
        stream.setOnReadyHandler(sender);
        sender.begin(new RangeStream(kv.reader(), query, maxChunkBytes), recheck);
    }

    private StreamedResponse put(Validated<Command.Put> put, RequestContext context) {
        return write(put, put.command().request().getPrevKv(), context);
    }

    private StreamedResponse deleteRange(
            Validated<Command.DeleteRange> delete, RequestContext context) {
        return write(delete, delete.command().request().getPrevKv(), context);
    }

    private Validated<Command.Txn> validateTxn(TxnRequest request) {
        var txn = new Command.Txn(request);
        EnumValidator.check(txn);
        return validate(txn, maxTxnOps);
    }

    /** Executes a transaction. A read-only transaction bypasses the Raft log. */
    private StreamedResponse txn(Validated<Command.Txn> valid, RequestContext context) {
        Command.Txn txn = valid.command();
        if (!RequestValidator.isReadOnly(txn)) return write(valid, true, context);
        if (!RequestValidator.isSerializable(txn)) context.awaitReadIndex();
        return readMetrics.timeRequest(
                txn, _ -> streamer.read(() -> readOnlyTxn(txn, context), context::isCancelled));
    }

    private Result.Txn readOnlyTxn(Command.Txn txn, RequestContext context) {
        BooleanSupplier isCancelled = context::isCancelled;
        Supplier<Result.Txn> read = () -> kv.reader().txn(txn, INLINE_BYTES, isCancelled);
        Result.Txn result = context.read(txn, () -> scans.read(txn, isCancelled, read));
        readMetrics.countTxn(txn, result);
        return result;
    }

    private CompactionResponse compact(CompactionRequest request, RequestContext context) {
        Result result = context.propose(new Command.Compact(request), context.authorizedCaller());
        if (request.getPhysical()) kv.reader().whenCompacted(request.getRevision()).join();
        return CompactionResponse.newBuilder()
                .setHeader(responses.header(result.revision()))
                .build();
    }

    private StreamedResponse write(
            Validated<?> command, boolean returnsKeys, RequestContext context) {
        return streamer.write(
                returnsKeys,
                () -> (Result.OpResult) propose(command, context),
                context::isCancelled);
    }

    private Result propose(Validated<?> command, RequestContext context) {
        Caller caller = context.authenticate();
        Supplier<Result> proposal = () -> context.propose(command, caller);
        return switch (command.command()) {
            // It needs no permission, so anyone could fill the log with it.
            case Command.Txn txn when context.authState().enabled() && hasNoKeys(txn) -> {
                context.awaitReadIndex();
                yield emptyResult(txn, kv.revision());
            }
            case Command.Txn txn -> txnThrottle.propose(txn, caller, context, proposal);
            case Command.Put put -> txnThrottle.propose(put, caller, context, proposal);
            default -> proposal.get();
        };
    }

    /** Returns whether a transaction consists only of nested transactions without compares. */
    private static boolean hasNoKeys(Command.Txn txn) {
        return txn.compares().isEmpty() && hasNoKeys(txn.success()) && hasNoKeys(txn.failure());
    }

    private static boolean hasNoKeys(List<Command.Op> ops) {
        for (Command.Op op : ops) {
            if (!(op instanceof Command.Txn nested && hasNoKeys(nested))) return false;
        }
        return true;
    }

    private static Result.Txn emptyResult(Command.Txn txn, long revision) {
        List<Result.OpResult> results = new ArrayList<>();
        for (Command.Op op : txn.success()) results.add(emptyResult((Command.Txn) op, 0));
        return new Result.Txn(revision, true, results);
    }
}
