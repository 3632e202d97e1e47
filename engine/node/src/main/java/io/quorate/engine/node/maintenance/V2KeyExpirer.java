package io.quorate.engine.node.maintenance;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Store;

import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Ends the lives of keys of the v2 API. The leader's clock decides, and the log carries its time:
 * so every member removes the same keys at the same place. The ticker's thread.
 */
public final class V2KeyExpirer {
    /** After a proposal that failed: the next may fail as well. */
    private static final int BACKOFF_TICKS = 10;

    private final V2Store store;
    private final BooleanSupplier isLeader;
    private final InstantSource clock;
    private final Function<Command, CompletableFuture<?>> proposer;
    private CompletableFuture<?> attempt = CompletableFuture.completedFuture(null);
    private int backoffTicks;

    /**
     * @param proposer on behalf of the server itself
     */
    public V2KeyExpirer(
            V2Store store,
            BooleanSupplier isLeader,
            InstantSource clock,
            Function<Command, CompletableFuture<?>> proposer) {
        this.store = store;
        this.isLeader = isLeader;
        this.clock = clock;
        this.proposer = proposer;
    }

    /** Proposes the end of what is due, one proposal at a time. */
    public void tick() {
        if (store.nextExpiry() == Long.MAX_VALUE || !attempt.isDone() || !isLeader.getAsBoolean()) {
            return;
        }
        if (attempt.isCompletedExceptionally() && backoffTicks++ < BACKOFF_TICKS) {
            return;
        }
        Instant now = clock.instant();
        long time = TimeUnit.SECONDS.toNanos(now.getEpochSecond()) + now.getNano();
        if (store.nextExpiry() <= time) {
            backoffTicks = 0;
            attempt = proposer.apply(new Command.V2Write(new V2Command.Expire(time)));
        }
    }
}
