import org.jspecify.annotations.NullMarked;

/** An optional peer transport plugin that uses the topics of a Hazelcast cluster. */
@NullMarked
module io.quorate.transport.hazelcast {
    requires static transitive org.jspecify;
    requires com.hazelcast.core;
    requires io.quorate.spi.transport;
    requires io.quorate.transport.common;
    requires java.logging;

    provides io.quorate.spi.transport.TransportProvider with
            io.quorate.transport.hazelcast.HazelcastTransportProvider;
}
