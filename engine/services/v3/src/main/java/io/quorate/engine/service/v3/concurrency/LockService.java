package io.quorate.engine.service.v3.concurrency;

import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.api.proto.lock.LockResponse;
import io.quorate.api.proto.lock.UnlockRequest;
import io.quorate.api.proto.lock.UnlockResponse;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.rpc.Route;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.ZeroCopyBytes;

import java.util.List;
import java.util.OptionalLong;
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
        byte[] name = ZeroCopyBytes.of(request.getName());
        LockQueue.Entry entry = lockQueue.join(name, request.getLease(), NO_VALUE);
        OptionalLong revision = awaitLock(lockQueue, entry);
        if (revision.isEmpty() && !entry.isNew()) {
            // A client has retried, and its first call, as on a stopping member, has left since.
            entry = rejoin(lockQueue, name, entry.lease());
            revision = awaitLock(lockQueue, entry);
        }
        return LockResponse.newBuilder()
                .setHeader(responses.header(revision.orElseThrow(LockService::sessionExpired)))
                .setKey(ZeroCopyBytes.of(entry.entryKey()))
                .build();
    }

    private static LockQueue.Entry rejoin(LockQueue lockQueue, byte[] name, long lease) {
        try {
            return lockQueue.join(name, lease, NO_VALUE);
        } catch (EtcdException e) {
            throw e.error() == EtcdError.LEASE_NOT_FOUND ? sessionExpired() : e;
        }
    }

    private static RuntimeException sessionExpired() {
        return LockQueue.unknownError("mutex: session is expired");
    }

    /** Returns the revision at which no earlier key was left, or empty if this key is deleted. */
    private static OptionalLong awaitLock(LockQueue lockQueue, LockQueue.Entry entry) {
        if (entry.isFirst()) return OptionalLong.of(entry.revision());
        try (CancellableWait wakeup = new CancellableWait()) {
            return OptionalLong.of(lockQueue.awaitHead(entry, wakeup));
        } catch (LockQueue.EntryLostException e) {
            return OptionalLong.empty();
        } catch (RuntimeException failure) {
            lockQueue.leave(entry, failure);
            throw failure;
        }
    }

    /** Deletes the key that holds the lock. */
    private UnlockResponse unlock(UnlockRequest request, RequestContext context) {
        LockQueue lockQueue = queues.apply(context);
        long revision = lockQueue.delete(ZeroCopyBytes.of(request.getKey())).revision();
        return UnlockResponse.newBuilder().setHeader(responses.header(revision)).build();
    }
}
