/** What stands between a member and the HTTP front ends that it can do without. */
module io.quorate.engine.front {
    requires transitive io.quorate.api.grpc;
    requires transitive io.quorate.engine.calls;
    requires transitive io.quorate.engine.node;

    exports io.quorate.engine.front;
}
