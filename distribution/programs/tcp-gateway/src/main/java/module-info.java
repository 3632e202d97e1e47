/** {@code etcd gateway}, a TCP proxy in front of the members of a cluster. */
module io.quorate.gateway {
    requires static transitive org.jspecify;
    requires io.quorate.api.dns;
    requires io.quorate.api.tls;
    requires io.quorate.cli;
    requires jdk.net;
}
