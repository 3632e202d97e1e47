package io.quorate.engine.node.peer;

import java.io.IOException;

/** Indicates that a peer lacks a request, because it runs etcd or an earlier release. */
public final class UnsupportedRequestException extends IOException {
    private static final long serialVersionUID = 1;

    /** Creates an exception with the peer's response as its message. */
    public UnsupportedRequestException(String message) {
        super(message);
    }
}
