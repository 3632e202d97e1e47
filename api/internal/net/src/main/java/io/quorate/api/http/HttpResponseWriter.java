package io.quorate.api.http;

/**
 * Writes the response to an HTTP request. Either call {@link #send} once, or call {@link #begin},
 * {@link #write} any number of times, and {@link #end}. Any thread may call the methods, but not
 * concurrently. Output to a disconnected client is discarded.
 */
public interface HttpResponseWriter {
    /**
     * Adds header fields to the eventual response head. Must be called before {@link #send} or
     * {@link #begin}.
     */
    void addHeaders(HeaderFields fields);

    /**
     * Sets the memory that is reserved for the request body and its parsed form, blocking for at
     * most 30 s. Must not be called from {@link HttpHandler#open}. The reservation is released when
     * the exchange ends. While it is held, a client that stops sending the body is disconnected.
     *
     * @param bytes the new total; 0 releases the reservation. A total above the capacity of the
     *     requests pool reserves all of it
     * @return false if the server is overloaded; the handler should respond with status 429
     */
    default boolean reserveRequestBytes(long bytes) {
        return true;
    }

    /**
     * Moves the reservation of a complete request that may wait indefinitely, such as a lock, to
     * the connections pool, so that it does not block large requests. Has no effect on other
     * requests. Never blocks.
     *
     * @return false if the server is overloaded; the handler should respond with status 429
     */
    default boolean retainRequestBytes() {
        return true;
    }

    /**
     * Wraps a task that uses the request on another thread, so that the request's memory stays
     * charged until the task ends. Otherwise, a client could exceed the memory budget by
     * disconnecting while such tasks wait. Never blocks.
     *
     * @return a task that must be run exactly once
     */
    default Runnable keepRequestMemory(Runnable task) {
        return task;
    }

    /**
     * Sends a complete response. It does not wait for memory, but resets the stream if there is
     * none, so a large body should be streamed instead.
     */
    void send(ResponseHead head, byte[] body);

    /**
     * Starts a streaming response. The head is sent with the first chunk of the body, or by {@link
     * #end}.
     */
    void begin(ResponseHead head);

    /**
     * Sends the head of a streaming response immediately. Use this if the first chunk may be
     * delayed.
     */
    default void flushHead() {
        // By default, the head is sent with the first chunk.
    }

    /**
     * Sends a chunk of the body immediately. Blocks while the queued output is far above the
     * threshold of {@link #isReady}, or while the server has no memory for it. A client that stalls
     * is disconnected, and {@link HttpRequestListener#onCancel} is called.
     *
     * @param bytes the chunk, which the caller must not modify afterwards
     */
    void write(byte[] bytes);

    /**
     * Makes the following writes one chunk, which therefore need not be in memory at once. Many
     * clients parse each HTTP/1.1 chunk or WebSocket frame as one message. Has no effect on HTTP/2,
     * where flow control splits large chunks anyway.
     *
     * @param length the exact number of bytes in those writes; positive
     */
    default void beginChunk(long length) {}

    /**
     * Returns the size in bytes of the buffer in which Go's HTTP server joins the small writes of a
     * handler into one chunk: 2,048 on HTTP/1 and 4,096 on HTTP/2.
     */
    default int goBufferBytes() {
        return 2048;
    }

    /** Returns whether the exchange has ended, so that further output is discarded. */
    default boolean isEnded() {
        return false;
    }

    /** Completes a streaming response. */
    void end();

    /**
     * Abandons a streaming response that cannot be completed. Queued output is discarded, and the
     * client receives RST_STREAM with INTERNAL_ERROR. On HTTP/1, the connection is closed instead.
     *
     * @throws UnsupportedOperationException if the response is not sent on a connection
     */
    default void resetStream() {
        throw new UnsupportedOperationException("the response cannot be reset");
    }

    /**
     * Returns whether the client is keeping up with the output. A result of false is followed by
     * one call to {@link HttpRequestListener#onWritable}.
     */
    boolean isReady();
}
