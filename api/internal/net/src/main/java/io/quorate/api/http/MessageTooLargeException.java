package io.quorate.api.http;

/** The cause of the status of a gRPC call that has refused to receive a message for its size. */
public final class MessageTooLargeException extends Exception {
    private static final long serialVersionUID = 1L;

    private final byte[] head;

    public MessageTooLargeException(byte[] head) {
        super(null, null, false, false);
        this.head = head.clone();
    }

    /** Returns the first bytes of the message, as far as they have arrived; possibly none. */
    public byte[] head() {
        return head.clone();
    }
}
