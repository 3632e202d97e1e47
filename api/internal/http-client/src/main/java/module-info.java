import org.jspecify.annotations.NullMarked;

/** A pooled HTTP/1.1 client for member URLs: TCP or Unix domain sockets, with or without TLS. */
@NullMarked
module io.quorate.api.http.client {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.common;
    requires io.quorate.api.tls;
    requires org.apache.httpcomponents.core5.httpcore5;

    exports io.quorate.api.http.client;
}
