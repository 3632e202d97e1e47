package io.quorate.api.client;

import io.quorate.api.client.rpc.Statuses;

/** Thrown if a lease has expired, was revoked or never existed. Grant a new one. */
public final class LeaseNotFoundException extends RequestFailedException {
    private static final long serialVersionUID = 1;

    /** Creates an exception with the status that etcd returns. */
    public LeaseNotFoundException() {
        super(Statuses.LEASE_NOT_FOUND);
    }
}
