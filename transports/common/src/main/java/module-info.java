import org.jspecify.annotations.NullMarked;

/**
 * Code shared by the socket-based peer transports: listeners, TLS, send queues and the framed
 * protocol.
 */
@NullMarked
module io.quorate.transport.common {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.common;
    requires transitive io.quorate.spi.transport;
    requires io.quorate.api.net;

    exports io.quorate.transport.common;
    exports io.quorate.transport.common.framed;
}
