package io.quorate.api.client;

import io.quorate.api.client.lease.RegisteredKey;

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
    private final RegisteredKey key;

    Registration(RegisteredKey key) {
        this.key = key;
    }

    /** Returns whether the key exists, as far as this process can know. Does not block. */
    public boolean isRegistered() {
        return key.isRegistered();
    }

    /** Deletes the key. It ignores interrupts, and waits for at most the TTL. Idempotent. */
    @Override
    public void close() {
        key.close();
    }
}
