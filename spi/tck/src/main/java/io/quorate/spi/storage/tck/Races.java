package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.RaftLogContract.await;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs readers concurrently with a writer. */
final class Races {
    private Races() {}

    /** Repeats a read on two other threads until the writer returns, and rethrows any failure. */
    static void readWhile(Runnable read, Runnable writer) {
        AtomicBoolean done = new AtomicBoolean();
        Runnable reader =
                () -> {
                    do {
                        read.run();
                    } while (!done.get());
                };
        CompletableFuture<Void> readers = CompletableFuture.allOf(start(reader), start(reader));
        try {
            writer.run();
        } finally {
            done.set(true);
            await(readers);
        }
    }

    /** Runs a task on a new thread. */
    static CompletableFuture<Void> start(Runnable task) {
        return CompletableFuture.runAsync(task, Thread.ofPlatform().daemon()::start);
    }
}
