/** DNS lookups of SRV records and addresses. */
module io.quorate.api.dns {
    requires static transitive org.jspecify;
    requires java.naming;

    exports io.quorate.api.dns;
}
