/** {@code etcd gateway}: forwards connections to the members of a cluster. */
module io.quorate.gateway {
    requires io.quorate.api.dns;
    requires io.quorate.api.tls;
    requires io.quorate.cli;
    requires jdk.net;
}
