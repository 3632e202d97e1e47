package io.quorate.engine.node.maintenance;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2StoreReader;

import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Expires v2 keys. The leader replicates its wall-clock time through the log, so all members remove
 * the same keys at the same index. Confined to the ticker thread.
 */
public final class V2KeyExpirer {
    /** Ticks to wait after a failed proposal. */
    private static final int BACKOFF_TICKS = 10;

    private final V2StoreReader store;
    private final BooleanSupplier isLeader;
    private final InstantSource clock;
    private final Function<Command, CompletableFuture<?>> proposer;
    private CompletableFuture<?> lastProposal = CompletableFuture.completedFuture(null);
    private int backoffTicks;

    /**
     * Creates an expirer.
     *
     * @param proposer proposes with root permissions
     */
    public V2KeyExpirer(
            V2StoreReader store,
            BooleanSupplier isLeader,
            InstantSource clock,
            Function<Command, CompletableFuture<?>> proposer) {
        this.store = store;
        this.isLeader = isLeader;
        this.clock = clock;
        this.proposer = proposer;
    }

    /** Proposes the expiry of due keys, with at most one proposal in flight. */
    public void tick() {
        if (store.nextExpiry() == Long.MAX_VALUE
                || !lastProposal.isDone()
                || !isLeader.getAsBoolean()) {
            return;
        }
        if (lastProposal.isCompletedExceptionally() && backoffTicks++ < BACKOFF_TICKS) {
            return;
        }
        Instant now = clock.instant();
        long time = TimeUnit.SECONDS.toNanos(now.getEpochSecond()) + now.getNano();
        if (store.nextExpiry() <= time) {
            backoffTicks = 0;
            lastProposal = proposer.apply(new Command.V2Write(new V2Command.Expire(time)));
        }
    }
}
