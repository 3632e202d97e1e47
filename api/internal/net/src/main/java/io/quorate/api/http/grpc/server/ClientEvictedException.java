package io.quorate.api.http.grpc.server;

import java.time.Duration;

/**
 * The status cause with which a handler sends a client to another server. The client gets GOAWAY
 * besides the status, and new connections wait for the server's SETTINGS until {@link #HOLD_TIME}
 * has passed. Meanwhile, the client's load balancer does not pick this server.
 *
 * <p>A status alone is not enough, because a round-robin balancer can pick the same server for
 * every retry if the client makes other calls in between.
 */
public final class ClientEvictedException extends Exception {
    /** Covers the 500 ms and the login after which etcd's Go client reopens a keep-alive stream. */
    static final Duration HOLD_TIME = Duration.ofSeconds(3);

    private static final long serialVersionUID = 1;

    public ClientEvictedException() {
        super(null, null, false, false);
    }
}
