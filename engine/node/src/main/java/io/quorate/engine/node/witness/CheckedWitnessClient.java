package io.quorate.engine.node.witness;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.spi.witness.WitnessStore;
import io.quorate.spi.witness.WitnessStore.Versioned;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Calls a store on a separate thread, once the store has passed a test of its conditional writes.
 * Some S3 servers accept the conditions and ignore them, which would let both members act alone.
 */
public final class CheckedWitnessClient implements WitnessClient {
    /** How often a read also tests that the store would still take a write. */
    static final int READS_PER_WRITE_TEST = 20;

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

    /** Uses a platform thread, because a hung network file system blocks it in the kernel. */
    private <T> CompletableFuture<T> call(Callable<T> operation) {
        var result = new CompletableFuture<T>();
        Thread.ofPlatform()
                .daemon()
                .name("witness")
                .start(() -> {
                    try {
                        requireConditionalWrites();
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
        String outdated = current.isPresent() ? current.get().version() : requireWrite(null);
        requireWrite(outdated);
        if (write(null).isPresent() || write(outdated).isPresent()) {
            verdict =
                    new IOException(
                            "the store ignores the conditions of writes, and cannot be a witness;"
                                    + " set --witness-url to another one, or upgrade its server"
                                    + " and restart this member");
            throw verdict;
        }
        passed = true;
    }

    /**
     * Finds a store that has become read-only before a failover needs it. The condition of this
     * write is false unless the record was deleted, so the store does not grow.
     */
    private void requireWritable() throws IOException {
        if (write(null).isPresent()) {
            passed = false;
            requireConditionalWrites();
        }
        untestedReads.set(0);
    }

    private String requireWrite(@Nullable String expectedVersion) throws IOException {
        return write(expectedVersion)
                .orElseThrow(() ->
                        new IOException(
                                "the store refused a write whose condition held; if this lasts,"
                                        + " set --witness-url to another one"));
    }

    private Optional<String> write(@Nullable String expectedVersion) throws IOException {
        return store.compareAndSet(testName, expectedVersion, UUID.randomUUID().toString());
    }
}
