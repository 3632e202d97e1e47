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
    public JsonConnections(List<Integer> ports, int connectionCount) throws IOException {
        int readerCount = Math.min(READER_THREADS, connectionCount);
        List<List<Http1Connection>> connectionsByReader = new ArrayList<>();
        for (int i = 0; i < readerCount; i++) connectionsByReader.add(new ArrayList<>());
        for (int i = 0; i < connectionCount; i++) {
            connectionsByReader
                    .get(i % readerCount)
                    .add(new Http1Connection(ports.get(i / readerCount % ports.size())));
        }
        for (List<Http1Connection> group : connectionsByReader) {
            channels.add(new JsonChannel(group));
        }
    }

    @Override
    public Channel channelFor(int clientIndex) {
        return channels.get(clientIndex % channels.size());
    }

    @Override
    public void close() throws IOException {
        for (JsonChannel channel : channels) channel.close();
    }
}
