/** {@code bin/etcdctl}: the v3 API on the command line, and the v2 API beside it. */
module io.quorate.etcdctl {
    requires io.quorate.api.client;
    requires io.quorate.api.dns;
    requires io.quorate.api.http.client;
    requires io.quorate.api.json;
    requires io.quorate.api.tls;
    requires io.quorate.cli;
}
