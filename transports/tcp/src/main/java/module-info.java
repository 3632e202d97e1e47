import org.jspecify.annotations.NullMarked;

/** A peer transport that sends checksummed frames over TCP or Unix domain sockets. */
@NullMarked
module io.quorate.transport.tcp {
    requires static transitive org.jspecify;
    requires io.quorate.spi.transport;
    requires io.quorate.transport.common;

    provides io.quorate.spi.transport.TransportProvider with
            io.quorate.transport.tcp.TcpTransportProvider;
}
