package io.quorate.benchmarks.client;

import io.grpc.Channel;

/** What the clients of a load call a server through. */
public interface ChannelPool {
    /** A channel for the client of that number: clients are spread evenly. */
    Channel channelFor(int client);
}
