package io.quorate.api.client.lease;

import io.grpc.CallOptions;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.quorate.api.client.Keys;
import io.quorate.api.client.Registration;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.call.Ops;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RetryingUnaryCall;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.watch.KeyMonitor;
import io.quorate.api.client.worker.Worker;
import io.quorate.api.client.worker.Workers;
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

/** Keeps the key of a {@link Registration} present. Thread-safe. */
public final class RegisteredKey {
    /** What all registrations of a client share. */
    public record Parts(
            RpcClient rpc,
            Sessions sessions,
            KeyMonitor monitor,
            Workers workers,
            RegisteredKeys keys) {}

    private final Parts parts;
    private final PutRequest put;
    private final Duration ttl;
    private final String description;
    private final Worker worker;

    /** The session under which the key was written; null while the key is known to be missing. */
    private volatile @Nullable LeaseSession owner;

    /** Starts to register a key; see {@link Workers#start}. */
    public RegisteredKey(Parts parts, String key, String value, Duration ttl) {
        if (!ttl.isPositive()) throw new IllegalArgumentException("the TTL must be positive");
        this.parts = parts;
        this.put = PutRequest.newBuilder().setKey(Keys.of(key)).setValue(Keys.of(value)).build();
        this.ttl = ttl;
        this.description = "the registration \"" + key + "\"";
        this.worker = parts.workers.newWorker(description, this::register);
        parts.workers.start(worker, true);
    }

    /** The session is not shared, so that revoking it also defeats a put that arrives late. */
    private CompletableFuture<Void> register(CompletableFuture<Void> stop) {
        CompletableFuture<LeaseSession> opened =
                CompletableFuture.supplyAsync(
                        () -> {
                            if (stop.isDone()) throw new CancellationException();
                            return parts.sessions.open(ttl, description);
                        },
                        parts.workers.loaders());
        CompletableFuture<LeaseSession> wanted = opened.copy();
        // Without a quorum, the session can take any time.
        var unused =
                stop.thenRun(() -> {
                    if (wanted.cancel(false)) {
                        var unusedClose = opened.thenCompose(LeaseSession::close);
                    }
                });
        return wanted.thenCompose(session -> new Presence(session).keepUntil(stop));
    }

    /** Keeps the key present under one session. Its steps run one after the other. */
    private final class Presence {
        private final LeaseSession session;
        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        /** Ends the current step. */
        private volatile Runnable canceller = () -> {};

        Presence(LeaseSession session) {
            this.session = session;
        }

        CompletableFuture<Void> keepUntil(CompletableFuture<Void> stop) {
            var unused = stop.thenRun(() -> ended.complete(null));
            session.whenEnded(reason -> ended.complete(null));
            parts.keys.add(put.getKey(), session);
            write();
            return ended.handle((done, failure) -> end(stop.isDone()))
                    .thenCompose(cleanUp -> Futures.atMost(cleanUp, ttl, parts.rpc))
                    .thenCompose(cleanedUp -> ended);
        }

        private void write() {
            owner = null;
            send(
                    TxnRequest.newBuilder()
                            .addSuccess(Ops.write(put.toBuilder().setLease(session.id()))),
                    response -> {
                        session.observe(put.getKey(), response.getHeader());
                        owner = session;
                        worker.markWorking();
                        awaitChange(response.getHeader().getRevision());
                    });
        }

        private void awaitChange(long modRevision) {
            KeyMonitor.Check check = parts.monitor.newCheck(put.getKey(), modRevision);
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
                            .addSuccess(Ops.write(attach.setLease(session.id()))),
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
            parts.keys.remove(put.getKey(), session);
            boolean wasWritten = owner != null;
            owner = null;
            // A key that is put after close() has returned must stay.
            Deadline readDeadline = Futures.deadlineAfter(ttl.dividedBy(2));
            CompletableFuture<?> revoked = session.close();
            return isFinal && wasWritten
                    ? revoked.thenCompose(done -> deleteIfDetached(readDeadline))
                    : revoked;
        }

        /** Another client may have put the key since the last check. */
        private CompletableFuture<TxnResponse> deleteIfDetached(Deadline readDeadline) {
            TxnRequest query = TxnRequest.newBuilder().addSuccess(Ops.read(put.getKey())).build();
            var options = CallOptions.DEFAULT.withDeadline(readDeadline);
            return parts.rpc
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
            return parts.rpc.newCall(KVGrpc.getTxnMethod(), txn.build(), RetryPolicy.PERSISTENT);
        }
    }

    /** See {@link Registration#isRegistered}. */
    public boolean isRegistered() {
        LeaseSession session = owner;
        return session != null && session.isAlive();
    }

    /** See {@link Registration#close}. */
    public void close() {
        Futures.awaitUninterruptibly(worker.stop(), ttl);
    }
}
