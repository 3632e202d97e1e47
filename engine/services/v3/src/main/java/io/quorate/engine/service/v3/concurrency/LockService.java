package io.quorate.engine.service.v3.concurrency;

import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.api.proto.lock.LockResponse;
import io.quorate.api.proto.lock.UnlockRequest;
import io.quorate.api.proto.lock.UnlockResponse;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.rpc.Route;
import io.quorate.engine.state.model.ZeroCopyBytes;

import java.util.List;
import java.util.function.Function;

/**
 * The Lock service. A lock is held while its key exists with its original create revision. That
 * revision is a fencing token: a transaction that compares it fails once the lock is lost.
 */
public final class LockService {
    private static final byte[] NO_VALUE = {};

    private final Function<RequestContext, LockQueue> queues;
    private final Responses responses;

    public LockService(Function<RequestContext, LockQueue> queues, Responses responses) {
        this.queues = queues;
        this.responses = responses;
    }

    /** Returns the methods of this service. */
    public List<Route<?, ?>> routes() {
        return List.of(
                LockQueue.rpc(LockGrpc.getLockMethod(), LockRequest::getName)
                        .longLived()
                        .unary(this::lock),
                LockQueue.rpc(LockGrpc.getUnlockMethod(), UnlockRequest::getKey)
                        .unary(this::unlock));
    }

    private LockResponse lock(LockRequest request, RequestContext context) {
        LockQueue lockQueue = queues.apply(context);
        LockQueue.Entry entry =
                lockQueue.join(ZeroCopyBytes.of(request.getName()), request.getLease(), NO_VALUE);
        try {
            return LockResponse.newBuilder()
                    .setHeader(responses.header(lockQueue.awaitHead(entry, NO_VALUE).revision()))
                    .setKey(ZeroCopyBytes.of(entry.entryKey()))
                    .build();
        } catch (LockQueue.EntryLostException e) {
            throw LockQueue.unknownError("mutex: session is expired");
        }
    }

    /** Deletes the key that holds the lock. */
    private UnlockResponse unlock(UnlockRequest request, RequestContext context) {
        LockQueue lockQueue = queues.apply(context);
        long revision = lockQueue.delete(ZeroCopyBytes.of(request.getKey())).revision();
        return UnlockResponse.newBuilder().setHeader(responses.header(revision)).build();
    }
}
