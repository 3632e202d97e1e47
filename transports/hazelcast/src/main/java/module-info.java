/** Peers over the topics of a Hazelcast cluster; an optional plugin. */
module io.quorate.transport.hazelcast {
    requires com.hazelcast.core;
    requires io.quorate.spi.transport;
    requires io.quorate.transport.common;

    provides io.quorate.spi.transport.TransportProvider with
            io.quorate.transport.hazelcast.HazelcastTransportProvider;
}
