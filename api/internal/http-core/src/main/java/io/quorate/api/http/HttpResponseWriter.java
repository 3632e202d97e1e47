package io.quorate.api.http;

/**
 * The answer to an HTTP request: one {@link #send}, or {@link #begin}, any number of {@link
 * #write}s, and {@link #end}. By any thread, one at a time. What is sent to a client that has gone
 * is dropped.
 */
public interface HttpResponseWriter {
    /** Adds fields to the head, whatever that will be. Comes before the others. */
    void addHeaders(HeaderFields fields);

    /** Sends the whole answer. */
    void send(ResponseHead head, byte[] body);

    /** Begins an answer that goes on; its head leaves with the first bytes, or with the end. */
    void begin(ResponseHead head);

    /** Sends the head of an answer that has begun, whose first bytes may take long. */
    default void flushHead() {
        // It leaves with the first bytes.
    }

    /**
     * Sends more of the answer, at once. Blocks while much more waits than {@link #isReady} allows.
     *
     * @param bytes not to be changed any more
     */
    void write(byte[] bytes);

    /** The answer is complete. */
    void end();

    /**
     * Whether the client keeps up; a false is followed by one {@link
     * HttpRequestListener#onWritable}.
     */
    boolean isReady();
}
