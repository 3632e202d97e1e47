package io.quorate.benchmarks.client;

import io.grpc.Channel;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Persistent HTTP/1.1 connections to the JSON gateway. Only two threads read them, which leaves the
 * machine's CPUs to the server.
 */
public final class JsonConnections implements ChannelPool, AutoCloseable {
    private static final int READER_THREADS = 2;

    private final List<JsonChannel> channels = new ArrayList<>();

    /** Connects to several members round-robin. */
    public JsonConnections(List<Integer> ports, int connections) throws IOException {
        int readerCount = Math.min(READER_THREADS, connections);
        List<List<Http1Connection>> groups = new ArrayList<>();
        for (int i = 0; i < readerCount; i++) groups.add(new ArrayList<>());
        for (int i = 0; i < connections; i++) {
            groups.get(i % readerCount)
                    .add(new Http1Connection(ports.get(i / readerCount % ports.size())));
        }
        for (List<Http1Connection> group : groups) channels.add(new JsonChannel(group));
    }

    @Override
    public Channel channelFor(int client) {
        return channels.get(client % channels.size());
    }

    @Override
    public void close() throws IOException {
        for (JsonChannel channel : channels) channel.close();
    }
}
