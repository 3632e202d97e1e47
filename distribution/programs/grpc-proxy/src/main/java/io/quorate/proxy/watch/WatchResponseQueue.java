package io.quorate.proxy.watch;

import java.util.ArrayDeque;

/** Answers that wait for a client. Any thread adds, one takes. */
final class WatchResponseQueue {
    /** Bytes above which a client is behind and gets no more events; control answers still fit. */
    private static final int MAX_BYTES = 1 << 20;

    /** Answers above which the client is to read before it asks for more. */
    private static final int MAX_RESPONSES = 1000;

    private ArrayDeque<SerializedWatchResponse> incoming = new ArrayDeque<>();
    private long bytes;

    /** The reader's. */
    private ArrayDeque<SerializedWatchResponse> draining = new ArrayDeque<>();

    synchronized boolean hasCapacity() {
        return bytes < MAX_BYTES;
    }

    synchronized boolean hasTooManyResponses() {
        return incoming.size() >= MAX_RESPONSES;
    }

    synchronized void add(SerializedWatchResponse response) {
        incoming.add(response);
        bytes += response.queuedBytes();
    }

    /** The next answer, or null when there is none now. */
    SerializedWatchResponse poll() {
        if (draining.isEmpty()) {
            swap();
        }
        return draining.poll();
    }

    private synchronized void swap() {
        ArrayDeque<SerializedWatchResponse> empty = draining;
        draining = incoming;
        incoming = empty;
        bytes = 0;
    }
}
