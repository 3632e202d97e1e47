import org.jspecify.annotations.NullMarked;

/** {@code etcd gateway}, a TCP proxy in front of the members of a cluster. */
@NullMarked
module io.quorate.gateway {
    requires static transitive org.jspecify;
    requires io.quorate.api.common;
    requires io.quorate.api.dns;
    requires io.quorate.api.net;
    requires io.quorate.cli;
    requires jdk.net;
}
