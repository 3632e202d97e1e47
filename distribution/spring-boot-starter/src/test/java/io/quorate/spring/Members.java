package io.quorate.spring;

import io.quorate.server.QuorateServer;

import java.util.Map;

/** Starts members outside any application. */
final class Members {
    private Members() {}

    /** Starts a member, and does not wait for a quorum. */
    static QuorateServer start(Map<String, String> flags) {
        QuorateServer.Builder builder = QuorateServer.builder();
        flags.forEach(builder::set);
        return builder.start();
    }
}
