package io.quorate.engine.node.witness;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.engine.node.membership.WitnessClient;
import io.quorate.spi.witness.WitnessStore;
import io.quorate.spi.witness.WitnessStore.Versioned;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Calls a store on a separate thread, once the store has passed a test of its conditional writes.
 * Some S3 servers accept the conditions and ignore them, or check them separately from the write,
 * which would let both members act alone.
 */
public final class CheckedWitnessClient implements WitnessClient {
    /** How often a read also tests that the store would still take a write. */
    static final int READS_PER_WRITE_TEST = 20;

    static final int RACE_WRITERS = 6;

    /**
     * The races for each condition. Fewer are run on a store that takes more than {@link
     * #RACE_TIME}.
     */
    private static final int RACE_ROUNDS = 20;

    private static final Duration RACE_TIME = Duration.ofSeconds(3);

    // The prefixes of the test record's value once the races have been run.
    private static final String ATOMIC = "atomic ";
    private static final String NOT_ATOMIC = "not-atomic ";

    private final WitnessStore store;

    /** The record for the test, which no other member writes. */
    private final String testName;

    private final AtomicInteger untestedReads = new AtomicInteger();
    private volatile boolean passed;
    private volatile @Nullable IOException verdict;

    /**
     * Creates a client. The caller remains the owner of the store.
     *
     * @param memberKey distinguishes this member from others that use the store
     */
    public CheckedWitnessClient(WitnessStore store, String memberKey) {
        this.store = store;
        this.testName = "test-" + UUID.nameUUIDFromBytes(memberKey.getBytes(UTF_8));
    }

    @Override
    public CompletableFuture<Optional<Versioned>> read(String name) {
        return call(() -> {
            if (untestedReads.incrementAndGet() >= READS_PER_WRITE_TEST) requireWritable();
            return store.read(name);
        });
    }

    @Override
    public CompletableFuture<Optional<String>> compareAndSet(
            String name, @Nullable String expectedVersion, String value) {
        return call(() -> store.compareAndSet(name, expectedVersion, value));
    }

    private <T> CompletableFuture<T> call(Callable<T> operation) {
        return onNewThread(() -> {
            requireConditionalWrites();
            return operation.call();
        });
    }

    /** Uses a platform thread, because a hung network file system blocks it in the kernel. */
    private static <T> CompletableFuture<T> onNewThread(Callable<T> operation) {
        var result = new CompletableFuture<T>();
        Thread.ofPlatform()
                .daemon()
                .name("witness")
                .start(() -> {
                    try {
                        result.complete(operation.call());
                    } catch (Throwable t) {
                        result.completeExceptionally(t);
                    }
                });
        return result;
    }

    private void requireConditionalWrites() throws IOException {
        if (passed) return;
        if (verdict != null) throw verdict;
        Optional<Versioned> current = store.read(testName);
        String previous = current.map(Versioned::value).orElse("");
        if (previous.startsWith(NOT_ATOMIC)) throw refuseAsNotAtomic();
        String result = previous.startsWith(ATOMIC) ? ATOMIC : "";
        String outdated = current.isPresent() ? current.get().version() : requireWrite(null, "");
        String version = requireWrite(outdated, result);
        if (write(testName, null, "").isPresent() || write(testName, outdated, "").isPresent()) {
            throw refuse(
                    "the store ignores the conditions of writes, and cannot be a witness;"
                            + " set --witness-url to another one, or upgrade its server"
                            + " and restart this member");
        }
        // The store keeps the result, so that a restart neither waits for the races nor has more
        // luck.
        if (result.isEmpty()) {
            IOException refusal = racesHaveOneWinner() ? null : refuseAsNotAtomic();
            requireWrite(version, refusal == null ? ATOMIC : NOT_ATOMIC);
            if (refusal != null) throw refusal;
        }
        passed = true;
    }

    private IOException refuseAsNotAtomic() {
        return refuse(
                "the store has accepted two concurrent writes with the same condition, and cannot be a witness;"
                        + " set --witness-url to another one, or upgrade its server and use a new location");
    }

    private IOException refuse(String reason) {
        var refusal = new IOException(reason);
        verdict = refusal;
        return refusal;
    }

    /** Races to create new records, and to replace them. */
    private boolean racesHaveOneWinner() throws IOException {
        long start = System.nanoTime();
        for (int round = 0; round < RACE_ROUNDS; round++) {
            String name = "race-" + UUID.randomUUID();
            if (countWinners(name, null) > 1) return false;
            Versioned created = store.read(name).orElseThrow(CheckedWitnessClient::refusedWrite);
            if (countWinners(name, created.version()) > 1) return false;
            if (System.nanoTime() - start > RACE_TIME.toNanos()) break;
        }
        return true;
    }

    /** A write that fails has not won; Amazon S3 reports a concurrent one as an error. */
    private long countWinners(String name, @Nullable String expectedVersion) {
        var start = new Phaser(RACE_WRITERS);
        Callable<Boolean> writer =
                () -> {
                    start.arriveAndAwaitAdvance();
                    return write(name, expectedVersion, "").isPresent();
                };
        List<CompletableFuture<Boolean>> writes =
                Stream.generate(() -> onNewThread(writer)).limit(RACE_WRITERS).toList();
        return writes.stream().filter(won -> won.exceptionally(_ -> false).join()).count();
    }

    /**
     * Finds a store that has become read-only before a failover needs it. The condition of this
     * write is false unless the record was deleted, so the store does not grow.
     */
    private void requireWritable() throws IOException {
        if (write(testName, null, "").isPresent()) {
            passed = false;
            requireConditionalWrites();
        }
        untestedReads.set(0);
    }

    private String requireWrite(@Nullable String expectedVersion, String prefix)
            throws IOException {
        return write(testName, expectedVersion, prefix)
                .orElseThrow(CheckedWitnessClient::refusedWrite);
    }

    private static IOException refusedWrite() {
        return new IOException(
                "the store refused a write whose condition held; if this lasts,"
                        + " set --witness-url to another one");
    }

    private Optional<String> write(String name, @Nullable String expectedVersion, String prefix)
            throws IOException {
        return store.compareAndSet(name, expectedVersion, prefix + UUID.randomUUID());
    }
}
