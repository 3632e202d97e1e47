package io.quorate.api.http;

/**
 * What a served HTTP request is told by its connection.
 *
 * <p>{@link #onBody} and {@link #onRequestEnd} come one after another, on a thread that may wait:
 * the client is then held up, and nobody else. The other two come from any thread, at any time,
 * once the request was opened; they must be short.
 */
public interface HttpRequestListener {
    /** The next bytes of the body, which are the caller's again when this returns. */
    void onBody(byte[] bytes, int offset, int length);

    /** The request is complete. It may be served and answered in here. */
    void onRequestEnd();

    /** There is room for more of the answer, after {@link HttpResponseWriter#isReady} was false. */
    void onWritable();

    /** The client has gone, or does not want the answer any more. */
    void onCancel();

    /**
     * A request whose answer is known before its body, which is passed over: clients read when they
     * have sent all.
     *
     * @param responder gives it
     */
    static HttpRequestListener discardingBody(Runnable responder) {
        return new HttpRequestListener() {
            @Override
            public void onBody(byte[] bytes, int offset, int length) {
                // Nobody wants it.
            }

            @Override
            public void onRequestEnd() {
                responder.run();
            }

            @Override
            public void onWritable() {
                // Such answers are short.
            }

            @Override
            public void onCancel() {
                // Nobody works for it.
            }
        };
    }
}
