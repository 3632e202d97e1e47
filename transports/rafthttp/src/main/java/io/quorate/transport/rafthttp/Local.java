package io.quorate.transport.rafthttp;

import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportMetrics;
import io.quorate.transport.link.Deadlines;
import io.quorate.transport.link.Gate;
import io.quorate.transport.link.LinkSettings;
import io.quorate.transport.link.MessageQueue;

/** This member, as all parts of its transport share it. */
record Local(TransportEnv env, LinkSettings settings, Gate handler, Deadlines deadlines) {
    long id() {
        return env.self().memberId();
    }

    TransportMetrics metrics() {
        return env.metrics();
    }

    /** Hands a message to the member. */
    void deliver(long from, byte[] message) {
        metrics().received(from, message.length);
        handler.received(from, message);
    }

    MessageQueue newQueue() {
        return new MessageQueue(settings.queueBytes(), settings.queueMessages());
    }
}
