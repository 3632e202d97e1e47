/** The keys of etcd's v2 API: a tree of its own beside the multi-version keys. */
module io.quorate.engine.v2store {
    exports io.quorate.engine.v2store;
}
