package io.quorate.api.http;

/**
 * Receives the body and the lifecycle events of one HTTP request.
 *
 * <p>{@link #onBody} and {@link #onRequestEnd} are called serially and may block, which applies
 * backpressure to this client only. {@link #onWritable} and {@link #onCancel} may be called on any
 * thread at any time after the request was opened, and must return quickly.
 */
public interface HttpRequestListener {
    /** Handles the next chunk of the request body. The array is valid only during this call. */
    void onBody(byte[] bytes, int offset, int length);

    /**
     * Signals that the request is complete. The implementation may process it and respond on the
     * calling thread.
     */
    void onRequestEnd();

    /**
     * Signals that more of the response can be written, after {@link HttpResponseWriter#isReady}
     * returned false.
     */
    void onWritable();

    /** Signals that the client has disconnected or cancelled the request. May be repeated. */
    void onCancel();

    /**
     * Returns a listener that discards the request body and then responds. It waits for the end of
     * the body because many clients do not read the response before they have sent the entire
     * request.
     *
     * @param responder sends the response
     */
    static HttpRequestListener discardingBody(Runnable responder) {
        return new HttpRequestListener() {
            @Override
            public void onBody(byte[] bytes, int offset, int length) {
                // Discarded.
            }

            @Override
            public void onRequestEnd() {
                responder.run();
            }

            @Override
            public void onWritable() {
                // These responses are too short to need flow control.
            }

            @Override
            public void onCancel() {
                // There is no work to cancel.
            }
        };
    }
}
