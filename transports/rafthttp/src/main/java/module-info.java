import org.jspecify.annotations.NullMarked;

/**
 * A peer transport that speaks etcd's peer protocol, so that etcd and Quorate members can form one
 * cluster.
 */
@NullMarked
module io.quorate.transport.rafthttp {
    requires static transitive org.jspecify;
    requires com.google.protobuf;
    requires io.quorate.api.net;
    requires io.quorate.spi.transport;
    requires io.quorate.transport.common;

    provides io.quorate.spi.transport.TransportProvider with
            io.quorate.transport.rafthttp.RaftHttpTransportProvider;
}
