package io.quorate.spi.admission;

import io.quorate.spi.plugin.Stable;

import java.util.List;

/**
 * The writes of one request, which are accepted or rejected together. Immutable.
 *
 * @param keyspace the store that the keys belong to
 * @param user the authenticated user; empty if authentication is disabled or the client is a guest
 * @param roles the v3 roles of the user; always empty for {@link Keyspace#V2}
 * @param writes at least one write. For a transaction, these are the writes of both branches at all
 *     nesting levels, because the branch is not chosen until the transaction is applied. A key can
 *     therefore occur more than once
 */
@Stable(since = "1.0")
public record AdmissionRequest(
        Keyspace keyspace, String user, List<String> roles, List<Write> writes) {
    /** One of a cluster's two separate stores, each of which has its own users. */
    @Stable(since = "1.0")
    public enum Keyspace {
        /** The store of the gRPC and JSON APIs, the console, locks and elections. */
        V3,
        /** The store of the v2 API. A key is a canonical path in UTF-8 that starts with a slash. */
        V2
    }

    /** Copies the lists. */
    public AdmissionRequest {
        roles = List.copyOf(roles);
        writes = List.copyOf(writes);
    }

    /** Returns a request of an anonymous v3 client. */
    public static AdmissionRequest of(Write... writes) {
        return new AdmissionRequest(Keyspace.V3, "", List.of(), List.of(writes));
    }
}
