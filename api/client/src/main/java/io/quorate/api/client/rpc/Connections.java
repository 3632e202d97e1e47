package io.quorate.api.client.rpc;

import io.grpc.Channel;
import io.quorate.api.client.connection.ConnectionException;
import io.quorate.api.client.endpoint.ClientEndpoint;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The connections of a client, over sockets or within the process. Thread-safe; never blocks. */
interface Connections extends AutoCloseable {
    /** How often the callers that wait for a connection are served. */
    long POLL_MILLIS = 20;

    /**
     * Returns a connection for one RPC. The future fails with a {@code StatusRuntimeException}. A
     * caller that stops waiting must cancel it.
     */
    CompletableFuture<Channel> acquire();

    /** Returns the endpoint whose current connection this is, if there is one. */
    Optional<ClientEndpoint> endpointOf(Channel connection);

    /** Sends later RPCs elsewhere, because the member behind an endpoint may be bad. */
    void avoid(ClientEndpoint address);

    /** Returns the failure of each endpoint whose latest connection attempt failed. */
    List<ConnectionException> latestFailures();

    /** Returns whether there will never be another connection. */
    boolean isClosed();

    @Override
    void close();
}
