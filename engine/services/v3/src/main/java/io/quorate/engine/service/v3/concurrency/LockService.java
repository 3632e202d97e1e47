package io.quorate.engine.service.v3.concurrency;

import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.api.proto.lock.LockResponse;
import io.quorate.api.proto.lock.UnlockRequest;
import io.quorate.api.proto.lock.UnlockResponse;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.convert.ZeroCopyBytes;

/**
 * Locks (LK-*). A lock is held as long as its key is there with the create revision that it had;
 * that revision is a fencing token: a transaction that compares it fails once the lock is lost
 * (T14).
 */
public final class LockService extends LockGrpc.LockImplBase {
    private static final byte[] NO_VALUE = {};

    private final LockQueue queue;
    private final Responses responses;

    public LockService(LockQueue queue, Responses responses) {
        this.queue = queue;
        this.responses = responses;
    }

    @Override
    public void lock(LockRequest request, StreamObserver<LockResponse> observer) {
        LockQueue.respond(
                observer,
                () -> {
                    LockQueue.Entry entry =
                            queue.join(
                                    ZeroCopyBytes.of(request.getName()),
                                    request.getLease(),
                                    NO_VALUE);
                    long revision = entry.isFirst() ? entry.revision() : await(entry);
                    return LockResponse.newBuilder()
                            .setHeader(responses.header(revision))
                            .setKey(ZeroCopyBytes.of(entry.key()))
                            .build();
                });
    }

    /** Waits until the key before this one is gone, or this one's lease (LK-03, LK-05). */
    private long await(LockQueue.Entry entry) {
        try (CancellableWait wakeup = new CancellableWait()) {
            return queue.await(entry, wakeup);
        } catch (LockQueue.EntryLostException lost) {
            throw LockQueue.unknownError("mutex: session is expired");
        } catch (RuntimeException failure) {
            queue.leave(entry, failure);
            throw failure;
        }
    }

    /** Deletes the key that holds the lock (LK-04). */
    @Override
    public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> observer) {
        LockQueue.respond(
                observer,
                () -> {
                    long revision = queue.delete(ZeroCopyBytes.of(request.getKey())).revision();
                    return UnlockResponse.newBuilder()
                            .setHeader(responses.header(revision))
                            .build();
                });
    }
}
