package io.quorate.benchmarks.client;

import io.grpc.Channel;

/** The channels through which simulated clients reach a server. */
public interface ChannelPool {
    /** Returns the channel for the client with this index. Clients are distributed evenly. */
    Channel channelFor(int clientIndex);
}
