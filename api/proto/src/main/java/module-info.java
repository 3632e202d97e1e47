/**
 * The v3 API as generated protobuf messages and gRPC stubs, with the names and field numbers of
 * etcd 3.7.
 */
@SuppressWarnings("module") // The targets of the qualified exports are compiled later.
module io.quorate.api.proto {
    requires transitive com.google.protobuf;
    requires transitive io.grpc;
    requires transitive io.grpc.stub;
    requires transitive io.grpc.protobuf;
    // The generated future stubs refer to ListenableFuture.
    requires com.google.common;

    exports io.quorate.api.proto;
    exports io.quorate.api.proto.auth;
    exports io.quorate.api.proto.election;
    exports io.quorate.api.proto.health;
    exports io.quorate.api.proto.lock;
    exports io.quorate.api.proto.mvcc;

    // The messages that only members store or exchange. Protobuf reflects on their classes.
    exports io.quorate.api.proto.datadir to
            com.google.protobuf,
            io.quorate.engine.formats,
            io.quorate.engine.node,
            io.quorate.engine.state;
    exports io.quorate.api.proto.internal to
            com.google.protobuf,
            io.quorate.engine.node;
    exports io.quorate.api.proto.lease to
            com.google.protobuf,
            io.quorate.engine.service,
            io.quorate.engine.state;
    exports io.quorate.api.proto.membership to
            com.google.protobuf,
            io.quorate.engine.node;
    exports io.quorate.api.proto.raft to
            com.google.protobuf,
            io.quorate.engine.formats,
            io.quorate.engine.node;

    // Quorate's own service for its tools.
    exports io.quorate.api.proto.support to
            com.google.protobuf,
            io.quorate.engine.service,
            io.quorate.etcdctl;

    // The service host is in a child layer, and uses this package through the engine.
    exports io.quorate.api.proto.memory to
            io.quorate.api.json,
            io.quorate.engine.node,
            io.quorate.engine.server,
            io.quorate.engine.service,
            io.quorate.proxy;
}
