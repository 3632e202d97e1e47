package io.quorate.api.client.lock;

import io.quorate.api.client.rpc.RpcClient;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs the events of one {@link LockQueue}, one at a time. Its monitor guards the queue and all its
 * parts. The effects of an event, such as requests and wake-ups, run after the monitor is released.
 * Only {@link #update} may be called outside an event.
 */
final class Transitions {
    private final RpcClient rpc;
    private final Runnable advance;
    private final Consumer<Throwable> abort;
    private List<Runnable> effects = new ArrayList<>();

    /**
     * Creates the event runner of a queue.
     *
     * @param advance runs after each event
     * @param abort takes what an event or {@code advance} has thrown
     */
    Transitions(RpcClient rpc, Runnable advance, Consumer<Throwable> abort) {
        this.rpc = rpc;
        this.advance = advance;
        this.abort = abort;
    }

    void update(Runnable event) {
        List<Runnable> due;
        synchronized (this) {
            try {
                event.run();
                advance.run();
            } catch (RuntimeException | Error e) {
                abort.accept(e);
            }
            if (effects.isEmpty()) return;
            due = effects;
            effects = new ArrayList<>();
        }
        due.forEach(Runnable::run);
    }

    /** Adds an effect to the current event. */
    void afterwards(Runnable effect) {
        effects.add(effect);
    }

    /** Starts work as an effect. Its result or its failure is a later event. */
    <T> void whenDone(
            Supplier<CompletableFuture<T>> work, BiConsumer<T, @Nullable Throwable> event) {
        afterwards(() -> {
            var unused =
                    work.get()
                            .whenComplete((result, failure) ->
                                    update(() -> event.accept(result, failure)));
        });
    }

    /** Starts a timer as an effect. Its expiry is a later event. */
    void after(Duration delay, Runnable event) {
        afterwards(() -> {
            var unused = rpc.scheduleTask(true, () -> update(event), delay.toNanos());
        });
    }
}
