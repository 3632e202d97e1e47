package io.quorate.engine.service.v2.keys;

import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.jersey.StreamingBody;
import io.quorate.engine.service.v2.protocol.KeyException;
import io.quorate.engine.service.v2.protocol.KeyRequest;
import io.quorate.engine.service.v2.protocol.LargeBody;
import io.quorate.engine.service.v2.protocol.V2Backend;
import io.quorate.engine.v2store.V2Result.Rejection;
import io.quorate.engine.v2store.V2Watcher;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The streaming response body of a v2 watch: either one event or, with {@code stream=true}, all
 * events.
 */
final class WatchBody implements StreamingBody {
    /** The heap of a watcher, its waiting thread and a small event, without its key. */
    private static final int WATCHER_BYTES = 8 << 10;

    /** An event of this size is sent without a reservation in the responses pool. */
    private static final int SMALL_EVENT_BYTES = 1 << 10;

    /** The bytes of strings and buffers per byte of an event while it is encoded. */
    private static final int ENCODING_EXPANSION = 8;

    private static final Duration MAX_WAIT = Duration.ofSeconds(30);

    private final V2Watcher watcher;
    private final Semaphore wakeups;
    private final BooleanSupplier mayRead;
    private final MemoryBudget memory;
    private final long chargedBytes;
    private final Runnable removeRefusalListener;
    private volatile boolean refused;

    private WatchBody(
            V2Watcher watcher,
            Semaphore wakeups,
            BooleanSupplier mayRead,
            V2Backend backend,
            long chargedBytes) {
        this.watcher = watcher;
        this.wakeups = wakeups;
        this.mayRead = mayRead;
        this.memory = backend.memory();
        this.chargedBytes = chargedBytes;
        this.removeRefusalListener =
                backend.whileRefusingClients(() -> {
                    refused = true;
                    wakeups.release();
                });
    }

    /**
     * Starts a watch.
     *
     * @param mayRead whether the client may still read the key; checked before each event
     * @throws KeyException if the requested index is no longer in the event history, or on overload
     */
    static WatchBody start(V2Backend backend, KeyRequest request, BooleanSupplier mayRead) {
        MemoryBudget memory = backend.memory();
        // The key and the path are both retained.
        long bytes = WATCHER_BYTES + 2L * Character.BYTES * request.path().length();
        if (!memory.connections().tryAcquire(bytes)) {
            memory.connections().recordRejection();
            throw KeyException.overloaded();
        }
        Semaphore wakeups = new Semaphore(0);
        var result =
                backend.store()
                        .watch(
                                request.path(),
                                request.recursive(),
                                request.stream(),
                                request.waitIndex(),
                                wakeups::release);
        return switch (result) {
            case V2Watcher watcher -> new WatchBody(watcher, wakeups, mayRead, backend, bytes);
            case Rejection rejection -> {
                memory.connections().release(bytes);
                throw KeyException.of(rejection);
            }
        };
    }

    /** Returns the store index at which the watch started. */
    long startIndex() {
        return watcher.startIndex();
    }

    @Override
    public void write(Output out) throws InterruptedException {
        while (!sendPending(out) && !refused) {
            wakeups.acquire();
        }
    }

    /** Sends the pending events and returns whether the response is complete. */
    private boolean sendPending(Output out) {
        boolean watcherEnded = watcher.isEnded();
        for (long bytes = watcher.nextEventBytes(); bytes > 0; bytes = watcher.nextEventBytes()) {
            if (!reserveAndSendNext(bytes, out)) return true;
        }
        return watcherEnded;
    }

    /**
     * Sends the next event. It stays queued while this method waits for memory, so that the store
     * can discard it.
     *
     * @return false if the watch must end
     */
    private boolean reserveAndSendNext(long eventBytes, Output out) {
        if (eventBytes <= SMALL_EVENT_BYTES) return sendNext(out);
        MemoryPool pool = memory.responses();
        long bytes = eventBytes + Math.min(LargeBody.BUFFER_BYTES, ENCODING_EXPANSION * eventBytes);
        if (!pool.acquire(bytes, MAX_WAIT)) return false;
        try {
            return sendNext(out);
        } finally {
            pool.release(bytes);
        }
    }

    private boolean sendNext(Output out) {
        if (!mayRead.getAsBoolean()) return false;
        watcher.poll()
                .ifPresent(event -> send(json -> KeyJson.writeEvent(event, false, json), out));
        return true;
    }

    /** Sends an event and its newline as one chunk, as etcd does. */
    private static void send(Consumer<JsonWriter> event, Output out) {
        Optional<byte[]> line = KeyJson.encodeIfSmall(event);
        if (line.isPresent()) {
            out.accept(line.get());
            return;
        }
        long[] length = {0};
        KeyJson.stream(event, part -> length[0] += part.length);
        out.beginChunk(length[0]);
        KeyJson.stream(event, out);
    }

    @Override
    public void close() {
        removeRefusalListener.run();
        watcher.close();
        memory.connections().release(chargedBytes);
    }
}
