package io.quorate.engine.node.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2RecordSink;
import io.quorate.engine.v2store.V2Store;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

class V2KeyExpirerTest {
    private static final Instant START = Instant.parse("2026-06-01T00:00:00Z");
    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(START.getEpochSecond());

    private final V2Store store = new V2Store();
    private final List<Long> proposalSeconds = new ArrayList<>();
    private Instant now = START;
    private boolean isLeader = true;
    private CompletableFuture<?> proposalResult = CompletableFuture.completedFuture(null);
    private final V2KeyExpirer expirer =
            new V2KeyExpirer(store, () -> isLeader, () -> now, this::propose);

    private CompletableFuture<?> propose(Command command) {
        V2Command v2Command = ((Command.V2Write) command).command();
        proposalSeconds.add(TimeUnit.NANOSECONDS.toSeconds(v2Command.time() - START_NANOS));
        if (proposalResult.isDone() && !proposalResult.isCompletedExceptionally()) {
            store.apply(v2Command, V2RecordSink.DISCARD);
        }
        return proposalResult;
    }

    private void setWithTtl(String path, long seconds) {
        long expiresAt = START_NANOS + TimeUnit.SECONDS.toNanos(seconds);
        store.apply(
                new V2Command.Set(path, "", false, expiresAt, false, START_NANOS),
                V2RecordSink.DISCARD);
    }

    private void tickAt(long seconds) {
        now = START.plusSeconds(seconds);
        expirer.tick();
    }

    @Test
    @Tag("V2-52")
    void onlyLeaderProposesExpiryAfterTtlElapses() {
        setWithTtl("/1/a", 5);
        tickAt(4);
        isLeader = false;
        tickAt(6);
        assertEquals(List.of(), proposalSeconds);
        isLeader = true;
        tickAt(7);
        tickAt(8);
        assertEquals(List.of(7L), proposalSeconds);
    }

    @Test
    void failedProposalIsRetriedAfterBackoff() {
        setWithTtl("/1/a", 5);
        proposalResult = CompletableFuture.failedFuture(new IllegalStateException("no majority"));
        for (int tick = 0; tick < 12; tick++) {
            tickAt(10 + tick);
        }
        assertEquals(List.of(10L, 21L), proposalSeconds);
    }
}
