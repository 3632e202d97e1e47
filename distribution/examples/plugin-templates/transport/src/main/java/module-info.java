/** A template for a transport plugin. */
module com.example.transport {
    requires io.quorate.transport.common;

    provides io.quorate.spi.transport.TransportProvider with
            com.example.transport.QosTransport;
}
