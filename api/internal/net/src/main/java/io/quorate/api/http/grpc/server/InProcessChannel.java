package io.quorate.api.http.grpc.server;

import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Locates a server in this process, which may start late or be replaced. The functions must be
 * thread-safe, and must not block.
 *
 * @param server returns the server that is ready for calls; empty while clients must wait
 * @param closed returns whether no server will be ready again
 * @param refusal returns why clients must fail instead of waiting for a server. It is present once
 *     the channel is closed, and while this process is not a member of its cluster
 */
public record InProcessChannel(
        Supplier<Optional<InProcessServer>> server,
        BooleanSupplier closed,
        Supplier<Optional<String>> refusal) {}
