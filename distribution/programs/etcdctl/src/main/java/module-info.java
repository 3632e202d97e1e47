import org.jspecify.annotations.NullMarked;

/** {@code bin/etcdctl}, the command-line client for the v3 and v2 APIs. */
@NullMarked
module io.quorate.etcdctl {
    requires static transitive org.jspecify;
    requires io.quorate.api.client;
    requires io.quorate.api.common;
    requires io.quorate.api.dns;
    requires io.quorate.api.net;
    requires io.quorate.api.json;
    requires io.quorate.cli;
}
