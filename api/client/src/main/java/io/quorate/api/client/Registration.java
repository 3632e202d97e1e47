package io.quorate.api.client;

import io.grpc.CallOptions;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.call.Ops;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RetryingUnaryCall;
import io.quorate.api.client.watch.KeyMonitor;
import io.quorate.api.client.worker.Worker;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A key that exists while this process lives. If its lease is lost in an outage or a pause, or if
 * another client deletes the key, it is written again. After a crash, it disappears within the TTL.
 * Thread-safe.
 *
 * <p>A put without a lease changes the value, but does not make the key permanent. A put through
 * the registration's own client gets the lease at once. After a put through another client, the
 * registration attaches the key to its lease again within about a second.
 *
 * <p>A registration is not exclusive. If two processes register one key, the later value stays
 * until its owner ends, and the other process then writes its own again.
 */
public final class Registration implements AutoCloseable {
    private final Client client;
    private final PutRequest put;
    private final Duration ttl;
    private final String description;
    private final Worker worker;

    /** The session under which the key was written; null while the key is known to be missing. */
    private volatile @Nullable Session owner;

    Registration(Client client, String key, String value, Duration ttl) {
        if (!ttl.isPositive()) throw new IllegalArgumentException("the TTL must be positive");
        this.client = client;
        this.put = PutRequest.newBuilder().setKey(Keys.of(key)).setValue(Keys.of(value)).build();
        this.ttl = ttl;
        this.description = "the registration \"" + key + "\"";
        this.worker = client.workers().newWorker(description, this::register);
        client.workers().start(worker, true);
    }

    /** The session is not shared, so that revoking it also defeats a put that arrives late. */
    private CompletableFuture<Void> register(CompletableFuture<Void> stop) {
        CompletableFuture<Session> opened =
                CompletableFuture.supplyAsync(
                        () -> {
                            if (stop.isDone()) throw new CancellationException();
                            return Session.open(client, ttl, description, false);
                        },
                        client.workers().loaders());
        CompletableFuture<Session> wanted = opened.copy();
        // Without a quorum, the session can take any time.
        var unused =
                stop.thenRun(() -> {
                    if (wanted.cancel(false)) {
                        var unusedClose = opened.thenCompose(Session::startClose);
                    }
                });
        return wanted.thenCompose(session -> new Presence(session).keepUntil(stop));
    }

    /** Keeps the key present under one session. Its steps run one after the other. */
    private final class Presence {
        private final Session session;
        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        /** Ends the current step. */
        private volatile Runnable canceller = () -> {};

        Presence(Session session) {
            this.session = session;
        }

        CompletableFuture<Void> keepUntil(CompletableFuture<Void> stop) {
            var unused = stop.thenRun(() -> ended.complete(null));
            session.whenEnded(reason -> ended.complete(null));
            client.registeredKeys().add(put.getKey(), session);
            write();
            return ended.handle((done, failure) -> end(stop.isDone()))
                    .thenCompose(cleanUp -> Futures.atMost(cleanUp, ttl, client.rpc()))
                    .thenCompose(cleanedUp -> ended);
        }

        private void write() {
            owner = null;
            send(
                    TxnRequest.newBuilder()
                            .addSuccess(Ops.write(put.toBuilder().setLease(session.leaseId()))),
                    response -> {
                        session.observe(put.getKey(), response.getHeader());
                        owner = session;
                        worker.markWorking();
                        awaitChange(response.getHeader().getRevision());
                    });
        }

        private void awaitChange(long modRevision) {
            KeyMonitor.Check check = client.keyMonitor().newCheck(put.getKey(), modRevision);
            step(check::cancel, check::start, this::onChange);
        }

        private void onChange(Optional<KeyValue> found) {
            if (found.isEmpty()) {
                write();
                return;
            }
            long modRevision = found.get().getModRevision();
            if (found.get().getLease() != 0) {
                awaitChange(modRevision);
                return;
            }
            var attach = PutRequest.newBuilder().setKey(put.getKey()).setIgnoreValue(true);
            send(
                    TxnRequest.newBuilder()
                            .addCompare(Ops.modifiedAt(put.getKey(), modRevision))
                            .addSuccess(Ops.write(attach.setLease(session.leaseId()))),
                    response -> awaitChange(modRevision));
        }

        private void send(TxnRequest.Builder txn, Consumer<TxnResponse> next) {
            var call = newCall(txn);
            step(call::abandon, call::start, next);
        }

        private <T> void step(
                Runnable cancel, Supplier<CompletableFuture<T>> start, Consumer<T> next) {
            canceller = cancel;
            if (ended.isDone()) return;
            var unused =
                    start.get()
                            .thenAccept(result -> {
                                if (!ended.isDone()) next.accept(result);
                            })
                            .whenComplete((done, failure) -> {
                                if (failure != null) ended.completeExceptionally(failure);
                            });
        }

        private CompletableFuture<?> end(boolean isFinal) {
            canceller.run();
            client.registeredKeys().remove(put.getKey(), session);
            boolean wasWritten = owner != null;
            owner = null;
            // A key that is put after close() has returned must stay.
            Deadline readDeadline = Futures.deadlineAfter(ttl.dividedBy(2));
            CompletableFuture<?> revoked = session.startClose();
            return isFinal && wasWritten
                    ? revoked.thenCompose(done -> deleteIfDetached(readDeadline))
                    : revoked;
        }

        /** Another client may have put the key since the last check. */
        private CompletableFuture<TxnResponse> deleteIfDetached(Deadline readDeadline) {
            TxnRequest query = TxnRequest.newBuilder().addSuccess(Ops.read(put.getKey())).build();
            var options = CallOptions.DEFAULT.withDeadline(readDeadline);
            return client.rpc()
                    .newCall(
                            KVGrpc.getTxnMethod(),
                            query,
                            RetryPolicy.PERSISTENT,
                            new Metadata(),
                            options)
                    .start()
                    .thenCompose(read ->
                            Ops.keyIn(read, 0)
                                    .filter(kv -> kv.getLease() == 0)
                                    .map(kv ->
                                            TxnRequest.newBuilder()
                                                    .addCompare(
                                                            Ops.modifiedAt(
                                                                    kv.getKey(),
                                                                    kv.getModRevision()))
                                                    .addSuccess(Ops.deletion(kv.getKey())))
                                    .map(deletion -> newCall(deletion).start())
                                    .orElseGet(() -> CompletableFuture.completedFuture(read)));
        }

        private RetryingUnaryCall<TxnRequest, TxnResponse> newCall(TxnRequest.Builder txn) {
            return client.rpc().newCall(KVGrpc.getTxnMethod(), txn.build(), RetryPolicy.PERSISTENT);
        }
    }

    /** Returns whether the key exists, as far as this process can know. Does not block. */
    public boolean isRegistered() {
        Session session = owner;
        return session != null && session.isAlive();
    }

    /** Deletes the key. It ignores interrupts, and waits for at most the TTL. Idempotent. */
    @Override
    public void close() {
        Futures.awaitUninterruptibly(worker.stop(), ttl);
    }
}
