package io.quorate.transport.rafthttp;

import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportMetrics;
import io.quorate.transport.common.GuardedHandler;
import io.quorate.transport.common.MessageQueue;
import io.quorate.transport.common.ReceiveLimit;
import io.quorate.transport.common.SocketDeadlines;
import io.quorate.transport.common.TransportSettings;

/** The local member's environment and resources, shared by all parts of the transport. */
record TransportContext(
        TransportEnv env,
        TransportSettings settings,
        GuardedHandler handler,
        SocketDeadlines deadlines,
        ReceiveLimit receiveLimit) {
    long localMemberId() {
        return env.self().memberId();
    }

    TransportMetrics metrics() {
        return env.metrics();
    }

    /** Counts a received message and passes it to the handler. */
    void deliver(long from, byte[] message) {
        metrics().received(from, message.length);
        handler.onMessage(from, message);
    }

    MessageQueue newQueue() {
        return new MessageQueue(settings.queueBytes(), settings.queueMessages());
    }
}
