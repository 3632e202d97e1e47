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

    /** Sends a complete response. */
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
     * threshold of {@link #isReady}.
     *
     * @param bytes the chunk, which the caller must not modify afterwards
     */
    void write(byte[] bytes);

    /** Completes a streaming response. */
    void end();

    /**
     * Abandons a streaming response that cannot be completed. Queued output is discarded, and the
     * client receives RST_STREAM with INTERNAL_ERROR.
     *
     * @throws UnsupportedOperationException if the response is not sent on an HTTP/2 stream
     */
    default void resetStream() {
        throw new UnsupportedOperationException("not an HTTP/2 stream");
    }

    /**
     * Returns whether the client is keeping up with the output. A result of false is followed by
     * one call to {@link HttpRequestListener#onWritable}.
     */
    boolean isReady();
}
