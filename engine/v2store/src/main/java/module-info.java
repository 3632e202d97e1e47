import org.jspecify.annotations.NullMarked;

/** The store behind etcd's v2 API, which is separate from the v3 MVCC store. */
@NullMarked
module io.quorate.engine.v2store {
    requires static transitive org.jspecify;

    exports io.quorate.engine.v2store;
}
