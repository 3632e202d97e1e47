package io.quorate.api.http.grpc.server;

import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Locates a server in this process, which may start late or be replaced. Both functions must be
 * thread-safe, and must not block.
 *
 * @param server returns the server that is ready for calls; empty while clients must wait
 * @param closed returns whether no server will be ready again
 */
public record InProcessChannel(
        Supplier<Optional<InProcessServer>> server, BooleanSupplier closed) {}
