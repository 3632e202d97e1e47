package io.quorate.api.client.lock;

import io.quorate.api.client.Client;
import io.quorate.api.client.LeaseNotFoundException;
import io.quorate.api.client.lease.LeaseSession;

import java.util.function.Consumer;

/** The rules of a {@link LockQueue} that depend on who manages its lease. Thread-safe. */
sealed interface LockPolicy {
    /** Returns the lease of the queue's keys. */
    long lease();

    /**
     * Returns whether every key under the prefix is part of the queue, including data and the keys
     * of the lock {@code NAME/OTHER}.
     */
    boolean waitsForAnyKey();

    /** Returns the revision up to which an existing key was revived by a restore. */
    long revivedRevision();

    /**
     * Returns whether a deleted key is replaced for its waiters, and is reported to its holder.
     * Otherwise the first waiter fails, and a holder does not learn of it.
     */
    boolean handlesLostKeys();

    /** Returns whether the lease is known to be no longer renewed. */
    boolean hasLeaseEnded();

    /** See {@link LeaseSession#whenEnded}. */
    Runnable whenLeaseEnds(Consumer<Throwable> action);

    /** Takes the cluster's report that the lease is gone. */
    void onLeaseNotFound(LeaseNotFoundException reason);

    /** The rules of {@link Client#lock}, whose lease belongs to a session. */
    record SessionLease(LeaseSession session) implements LockPolicy {
        @Override
        public long lease() {
            return session.id();
        }

        @Override
        public boolean waitsForAnyKey() {
            return false;
        }

        @Override
        public long revivedRevision() {
            return session.highestRevision();
        }

        @Override
        public boolean handlesLostKeys() {
            return true;
        }

        @Override
        public boolean hasLeaseEnded() {
            return !session.isAlive();
        }

        @Override
        public Runnable whenLeaseEnds(Consumer<Throwable> action) {
            return session.whenEnded(action);
        }

        @Override
        public void onLeaseNotFound(LeaseNotFoundException reason) {
            session.end(reason);
        }
    }

    /** The rules of etcd's Lock service, for a lease that the caller manages. */
    record CallerLease(long lease) implements LockPolicy {
        @Override
        public boolean waitsForAnyKey() {
            return true;
        }

        @Override
        public long revivedRevision() {
            return 0;
        }

        @Override
        public boolean handlesLostKeys() {
            return false;
        }

        @Override
        public boolean hasLeaseEnded() {
            return false;
        }

        @Override
        public Runnable whenLeaseEnds(Consumer<Throwable> action) {
            return () -> {};
        }

        @Override
        public void onLeaseNotFound(LeaseNotFoundException reason) {}
    }
}
