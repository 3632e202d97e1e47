/**
 * The v3 API as generated protobuf messages and gRPC stubs, with the names and field numbers of
 * etcd 3.7.
 */
module io.quorate.api.proto {
    requires transitive com.google.protobuf;
    requires transitive io.grpc;
    requires transitive io.grpc.stub;
    requires transitive io.grpc.protobuf;
    // The generated future stubs refer to ListenableFuture.
    requires com.google.common;

    exports io.quorate.api.proto;
    exports io.quorate.api.proto.auth;
    exports io.quorate.api.proto.datadir;
    exports io.quorate.api.proto.election;
    exports io.quorate.api.proto.health;
    exports io.quorate.api.proto.internal;
    exports io.quorate.api.proto.lease;
    exports io.quorate.api.proto.lock;
    exports io.quorate.api.proto.membership;
    exports io.quorate.api.proto.mvcc;
    exports io.quorate.api.proto.raft;
}
