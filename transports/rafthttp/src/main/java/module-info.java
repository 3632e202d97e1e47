/** Peers over etcd's own peer protocol, so that members of both can be in one cluster. */
module io.quorate.transport.rafthttp {
    requires com.google.protobuf;
    requires io.quorate.spi.transport;
    requires io.quorate.transport.common;
    requires org.apache.httpcomponents.core5.httpcore5;

    provides io.quorate.spi.transport.TransportProvider with
            io.quorate.transport.rafthttp.RaftHttpTransportProvider;
}
