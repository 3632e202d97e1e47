package io.quorate.gateway;

import io.quorate.api.common.HostLookup;

import jdk.net.ExtendedSocketOptions;

import java.io.IOException;
import java.net.InetAddress;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.time.Duration;

/** Opens TCP connections to endpoints. */
final class Dialer {
    /** Without a timeout, an unreachable host would block a client for about two minutes. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    private static final int KEEPALIVE_SECONDS = 15;

    private Dialer() {}

    /**
     * Connects to the first address of the endpoint that accepts a connection, and applies {@link
     * #setSocketOptions}.
     *
     * @throws IOException if none does
     */
    static SocketChannel dial(MemberEndpoint endpoint) throws IOException {
        IOException failure = new UnknownHostException(endpoint.host());
        for (InetAddress address : HostLookup.addresses(endpoint.host())) {
            SocketChannel channel = SocketChannel.open();
            try {
                channel.socket()
                        .connect(endpoint.socketAddress(address), (int) CONNECT_TIMEOUT.toMillis());
                setSocketOptions(channel);
                return channel;
            } catch (IOException e) {
                failure = e;
                channel.close();
            }
        }
        throw failure;
    }

    /**
     * Disables Nagle's algorithm and enables TCP keep-alive, which detects a dead peer within a
     * minute.
     */
    static void setSocketOptions(SocketChannel channel) throws IOException {
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
        channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
        channel.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, KEEPALIVE_SECONDS);
        channel.setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, KEEPALIVE_SECONDS);
        channel.setOption(ExtendedSocketOptions.TCP_KEEPCOUNT, 3);
    }
}
