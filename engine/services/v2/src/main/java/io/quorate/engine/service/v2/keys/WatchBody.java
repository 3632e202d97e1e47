package io.quorate.engine.service.v2.keys;

import io.quorate.api.jersey.StreamingBody;
import io.quorate.engine.service.v2.protocol.KeyException;
import io.quorate.engine.service.v2.protocol.KeyRequest;
import io.quorate.engine.v2store.V2Result.Rejection;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreEvent;
import io.quorate.engine.v2store.V2Watcher;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The streaming response body of a v2 watch: either one event or, with {@code stream=true}, all
 * events.
 */
final class WatchBody implements StreamingBody {
    private final V2Watcher watch;
    private final Semaphore signals;
    private final BooleanSupplier permission;

    private WatchBody(V2Watcher watch, Semaphore signals, BooleanSupplier permission) {
        this.watch = watch;
        this.signals = signals;
        this.permission = permission;
    }

    /**
     * Starts a watch.
     *
     * @param permission whether the client may still read the key; checked before each event
     * @throws KeyException if the requested index is no longer in the event history
     */
    static WatchBody start(V2Store store, KeyRequest request, BooleanSupplier permission) {
        Semaphore signals = new Semaphore(0);
        var result =
                store.watch(
                        request.path(),
                        request.recursive(),
                        request.stream(),
                        request.waitIndex(),
                        signals::release);
        return switch (result) {
            case V2Watcher watch -> new WatchBody(watch, signals, permission);
            case Rejection rejection -> throw KeyException.of(rejection);
        };
    }

    /** Returns the store index at which the watch started. */
    long startIndex() {
        return watch.startIndex();
    }

    @Override
    public void write(Consumer<byte[]> out) throws InterruptedException {
        while (!sendPending(out)) {
            signals.acquire();
        }
    }

    /** Sends the pending events and returns whether the response is complete. */
    private boolean sendPending(Consumer<byte[]> out) {
        boolean finished = watch.isEnded();
        for (Optional<V2StoreEvent> next = watch.poll(); next.isPresent(); next = watch.poll()) {
            if (!permission.getAsBoolean()) {
                return true;
            }
            out.accept(KeyJson.change(next.get(), false).getBytes(StandardCharsets.UTF_8));
        }
        return finished;
    }

    @Override
    public void close() {
        watch.close();
    }
}
