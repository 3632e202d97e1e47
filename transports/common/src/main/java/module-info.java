/**
 * What the transports over sockets share: greeting, queues, pings, snapshots, as frames on a stream
 * of bytes.
 */
module io.quorate.transport.common {
    requires transitive io.quorate.api.common;
    requires transitive io.quorate.spi.transport;
    requires io.quorate.api.tls;

    exports io.quorate.transport.common;
    exports io.quorate.transport.common.framed;
}
