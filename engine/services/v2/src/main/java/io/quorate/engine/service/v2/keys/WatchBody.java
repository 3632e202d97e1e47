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
    private final V2Watcher watcher;
    private final Semaphore wakeups;
    private final BooleanSupplier mayRead;

    private WatchBody(V2Watcher watcher, Semaphore wakeups, BooleanSupplier mayRead) {
        this.watcher = watcher;
        this.wakeups = wakeups;
        this.mayRead = mayRead;
    }

    /**
     * Starts a watch.
     *
     * @param mayRead whether the client may still read the key; checked before each event
     * @throws KeyException if the requested index is no longer in the event history
     */
    static WatchBody start(V2Store store, KeyRequest request, BooleanSupplier mayRead) {
        Semaphore wakeups = new Semaphore(0);
        var result =
                store.watch(
                        request.path(),
                        request.recursive(),
                        request.stream(),
                        request.waitIndex(),
                        wakeups::release);
        return switch (result) {
            case V2Watcher watcher -> new WatchBody(watcher, wakeups, mayRead);
            case Rejection rejection -> throw KeyException.of(rejection);
        };
    }

    /** Returns the store index at which the watch started. */
    long startIndex() {
        return watcher.startIndex();
    }

    @Override
    public void write(Consumer<byte[]> out) throws InterruptedException {
        while (!sendPending(out)) {
            wakeups.acquire();
        }
    }

    /** Sends the pending events and returns whether the response is complete. */
    private boolean sendPending(Consumer<byte[]> out) {
        boolean watcherEnded = watcher.isEnded();
        for (Optional<V2StoreEvent> next = watcher.poll();
                next.isPresent();
                next = watcher.poll()) {
            if (!mayRead.getAsBoolean()) {
                return true;
            }
            out.accept(KeyJson.encodeEvent(next.get(), false).getBytes(StandardCharsets.UTF_8));
        }
        return watcherEnded;
    }

    @Override
    public void close() {
        watcher.close();
    }
}
