package io.quorate.proxy.watch;

import java.util.ArrayDeque;

/** Responses that wait to be sent to one client. Supports many producers and a single consumer. */
final class WatchResponseQueue {
    /**
     * Above this size the client is lagging and gets no more events; control responses are still
     * queued.
     */
    private static final int MAX_BYTES = 1 << 20;

    /** Above this count, no more requests are read from the client. */
    private static final int MAX_RESPONSES = 1000;

    private ArrayDeque<SerializedWatchResponse> incomingResponses = new ArrayDeque<>();
    private long queuedBytes;

    /** Confined to the consumer. */
    private ArrayDeque<SerializedWatchResponse> drainingResponses = new ArrayDeque<>();

    synchronized boolean hasCapacity() {
        return queuedBytes < MAX_BYTES;
    }

    synchronized boolean hasTooManyResponses() {
        return incomingResponses.size() >= MAX_RESPONSES;
    }

    synchronized void add(SerializedWatchResponse response) {
        incomingResponses.add(response);
        queuedBytes += response.queuedBytes();
    }

    /** Returns the next response, or null if the queue is empty. */
    SerializedWatchResponse poll() {
        if (drainingResponses.isEmpty()) {
            swapQueues();
        }
        return drainingResponses.poll();
    }

    private synchronized void swapQueues() {
        ArrayDeque<SerializedWatchResponse> emptyQueue = drainingResponses;
        drainingResponses = incomingResponses;
        incomingResponses = emptyQueue;
        queuedBytes = 0;
    }
}
