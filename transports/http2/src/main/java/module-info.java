import org.jspecify.annotations.NullMarked;

/** A peer transport over HTTP/2, using the same implementation as the client port. */
@NullMarked
module io.quorate.transport.http {
    requires static transitive org.jspecify;
    requires io.quorate.api.net;
    requires io.quorate.spi.transport;
    requires io.quorate.transport.common;

    provides io.quorate.spi.transport.TransportProvider with
            io.quorate.transport.http.HttpTransportProvider;
}
