package io.quorate.engine.state;

import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.lease.LeaseStore;

import java.util.List;
import java.util.Optional;

/** Reads the leases and their keys. Expiry times are not part of the state. Thread-safe. */
public final class LeaseReader {
    private final AppliedState state;

    LeaseReader(AppliedState state) {
        this.state = state;
    }

    /** Returns a lease in the applied state, or empty if it does not exist. */
    public Optional<Lease> get(long id) {
        return state.components.leases().get(id);
    }

    /** Returns the number of leases. */
    public int count() {
        return state.components.leases().count();
    }

    /** Returns all leases, in no particular order. */
    public List<Lease> all() {
        return state.components.leases().all();
    }

    /**
     * Returns the keys attached to a lease in ascending order, or an empty list if the lease does
     * not exist. The list is a lazy view; see {@link LeaseStore#keys}.
     */
    public List<byte[]> keys(long id) {
        return state.components.leases().keys(id);
    }
}
