package io.quorate.engine.auth;

import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;

import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Proposes failed logouts again, one at a time, until they are applied. Their users cannot repeat
 * them, because this member already rejects the tokens. Thread-safe.
 */
public final class LogoutRetrier {
    static final int MAX_PENDING = 1024;

    private final Queue<AuthCommand.Logout> pending = new ArrayBlockingQueue<>(MAX_PENDING);
    private final BooleanSupplier canPropose;
    private final Function<Command, CompletableFuture<?>> proposer;
    private volatile boolean inFlight;

    /**
     * Creates a retrier.
     *
     * @param canPropose whether the cluster has a leader, and has left protocol version 0
     * @param proposer must not block
     */
    public LogoutRetrier(
            BooleanSupplier canPropose, Function<Command, CompletableFuture<?>> proposer) {
        this.canPropose = canPropose;
        this.proposer = proposer;
    }

    /** Adds a logout whose proposal has failed, unless {@value #MAX_PENDING} are waiting. */
    public void add(AuthCommand.Logout logout) {
        var _ = pending.offer(logout);
    }

    /** Proposes the oldest logout, unless it is in flight. Called by the ticker thread. */
    public void tick() {
        if (inFlight) return;
        AuthCommand.Logout oldest = pending.peek();
        if (oldest == null || !canPropose.getAsBoolean()) return;
        inFlight = true;
        var _ =
                proposer.apply(oldest)
                        .whenComplete((_, failure) -> {
                            if (failure == null) pending.remove();
                            inFlight = false;
                        });
    }
}
