/**
 * What the transports over sockets share: greeting, queues, pings, snapshots, as frames on a stream
 * of bytes.
 */
module io.quorate.transport.link {
    requires transitive io.quorate.api.text;
    requires transitive io.quorate.spi.transport;
    requires io.quorate.api.tls;

    exports io.quorate.transport.link;
}
