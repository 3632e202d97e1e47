package io.quorate.engine.service.v3.concurrency;

import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.api.proto.lock.LockResponse;
import io.quorate.api.proto.lock.UnlockRequest;
import io.quorate.api.proto.lock.UnlockResponse;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.state.model.ZeroCopyBytes;

/**
 * The Lock service. A lock is held while its key exists with its original create revision. That
 * revision is a fencing token: a transaction that compares it fails once the lock is lost.
 */
public final class LockService extends LockGrpc.LockImplBase {
    private static final byte[] NO_VALUE = {};

    private final LockQueue lockQueue;
    private final Responses responses;

    public LockService(LockQueue lockQueue, Responses responses) {
        this.lockQueue = lockQueue;
        this.responses = responses;
    }

    @Override
    public void lock(LockRequest request, StreamObserver<LockResponse> observer) {
        LockQueue.respondWithUnknownOnError(
                observer,
                () -> {
                    LockQueue.Entry entry =
                            lockQueue.join(
                                    ZeroCopyBytes.of(request.getName()),
                                    request.getLease(),
                                    NO_VALUE);
                    long revision = entry.isFirst() ? entry.revision() : awaitLock(entry);
                    return LockResponse.newBuilder()
                            .setHeader(responses.header(revision))
                            .setKey(ZeroCopyBytes.of(entry.entryKey()))
                            .build();
                });
    }

    /** Waits until all earlier keys are deleted, or until this key's lease ends. */
    private long awaitLock(LockQueue.Entry entry) {
        try (CancellableWait wakeup = new CancellableWait()) {
            return lockQueue.awaitHead(entry, wakeup);
        } catch (LockQueue.EntryLostException e) {
            throw LockQueue.unknownError("mutex: session is expired");
        } catch (RuntimeException failure) {
            lockQueue.leave(entry, failure);
            throw failure;
        }
    }

    /** Deletes the key that holds the lock. */
    @Override
    public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> observer) {
        LockQueue.respondWithUnknownOnError(
                observer,
                () -> {
                    long revision = lockQueue.delete(ZeroCopyBytes.of(request.getKey())).revision();
                    return UnlockResponse.newBuilder()
                            .setHeader(responses.header(revision))
                            .build();
                });
    }
}
