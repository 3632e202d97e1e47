package io.quorate.etcdctl.command.concurrency;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.quorate.api.client.Client;
import io.quorate.api.client.LeaseKeepAlive;
import io.quorate.api.client.LeaseNotFoundException;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.lock.LockResponse;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.util.KeyRanges;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Competes for a lock or an election, with its own lease. It uses the client's queue, with etcd's
 * rule that every key under {@code NAME/} counts.
 *
 * <p>Confined to the command's thread, except that the signal handler calls {@link #cancel}.
 */
final class LockContender {
    private final EtcdctlClient client;
    private final ByteString name;
    private final LeaseKeepAlive lease;
    private ByteString key = ByteString.EMPTY;

    // Guarded by this.
    private @Nullable Thread waiter;
    private boolean canceled;

    private LockContender(EtcdctlClient client, String name, LeaseKeepAlive lease) {
        this.client = client;
        this.name = KeyRanges.fromLatin1(name);
        this.lease = lease;
    }

    /** Grants a lease, starts keeping it alive, and returns a contender that uses it. */
    static LockContender create(EtcdctlClient client, String name, long ttlSeconds) {
        var request = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
        // As in etcd, a grant is retried. A surplus lease only expires.
        long id = client.read(LeaseGrpc.getLeaseGrantMethod(), request).getID();
        var lease = client.run(LeaseGrpc.getLeaseKeepAliveMethod(), c -> c.leases().keepAlive(id));
        return new LockContender(client, name, lease);
    }

    /** Returns a future that completes, normally or exceptionally, when the lease is lost. */
    CompletableFuture<Void> leaseLost() {
        return lease.completion();
    }

    ByteString key() {
        return key;
    }

    /** Blocks until this contender holds the lock, and returns the store revision at that time. */
    long lock() {
        LockResponse response = awaitTurn("mutex", c -> c.locks().lock(name, lease.id()));
        key = response.getKey();
        return response.getHeader().getRevision();
    }

    /** Blocks until this contender is elected. */
    void campaign(ByteString value) {
        key =
                awaitTurn("elect", c -> c.elections().campaign(name, lease.id(), value))
                        .getLeader()
                        .getKey();
    }

    private <T> T awaitTurn(String errorPrefix, Function<Client, T> wait) {
        return client.run(
                KVGrpc.getTxnMethod(),
                delegate -> {
                    setWaiter(Thread.currentThread());
                    try {
                        return wait.apply(delegate);
                    } catch (RequestFailedException e) {
                        if (Thread.currentThread().isInterrupted()) {
                            throw new ExitException(ExitException.ERROR, "context canceled");
                        }
                        if (e instanceof LeaseNotFoundException
                                || !lease.isAlive()
                                || e.getStatus().getCode() == Status.Code.ABORTED) {
                            throw new ExitException(
                                    ExitException.ERROR, errorPrefix + ": session is expired");
                        }
                        throw e;
                    } finally {
                        setWaiter(null);
                        Thread.interrupted();
                    }
                });
    }

    private synchronized void setWaiter(@Nullable Thread thread) {
        waiter = thread;
        if (canceled) cancel();
    }

    /** Aborts a pending or future wait. */
    synchronized void cancel() {
        canceled = true;
        if (waiter != null) waiter.interrupt();
    }

    /** Reads this contender's key. */
    RangeResponse readKey() {
        return client.read(KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setKey(key).build());
    }

    /** Deletes this contender's key, which passes ownership to the next contender. */
    void release() {
        client.run(KVGrpc.getTxnMethod(), c -> c.locks().unlock(key));
    }
}
