package io.quorate.api.client;

import io.quorate.api.client.rpc.Backoff;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.mvcc.Event;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * A key that exists while this process lives. If its lease is lost in an outage or a pause, or if
 * another client deletes the key, it is written again. After a crash, it disappears within the TTL.
 * Thread-safe.
 *
 * <p>A registration is not exclusive. If two processes register one key, the later value stays
 * until its owner ends, and the other process then writes its own again.
 */
public final class Registration implements AutoCloseable {
    private final Client client;
    private final PutRequest put;
    private final Duration ttl;
    private final Worker worker;

    /** The session under which the key was written; null while the key is known to be missing. */
    private volatile @Nullable Session owner;

    Registration(Client client, String key, String value, Duration ttl) {
        if (!ttl.isPositive()) throw new IllegalArgumentException("the TTL must be positive");
        this.client = client;
        this.put = PutRequest.newBuilder().setKey(Keys.of(key)).setValue(Keys.of(value)).build();
        this.ttl = ttl;
        this.worker = new Worker(client, "the registration \"" + key + "\"", this::register);
        worker.start();
    }

    /** The session is not shared, so that revoking it also defeats a put that arrives late. */
    private void register() {
        try (var session = new Session(client, ttl)) {
            Runnable leaveSession = session.whenEnded(reason -> worker.restart());
            try {
                keepPresent(session);
            } finally {
                leaveSession.run();
                owner = null;
            }
        }
    }

    private void keepPresent(Session session) {
        PutRequest request = put.toBuilder().setLease(session.leaseId()).build();
        Backoff backoff = client.rpc().newBackoff();
        while (true) {
            var call = client.rpc().newCall(KVGrpc.getPutMethod(), request, RetryPolicy.PERSISTENT);
            ResponseHeader header = call.execute().getHeader();
            session.observe(put.getKey(), header);
            owner = session;
            worker.markWorking();
            client.lockQueue()
                    .awaitEvent(put.getKey(), Event.EventType.DELETE, header.getRevision());
            owner = null;
            // Another client may delete the key each time that it appears.
            LockSupport.parkNanos(backoff.nextDelayNanos(System.nanoTime()));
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
