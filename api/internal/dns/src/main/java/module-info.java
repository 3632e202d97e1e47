import org.jspecify.annotations.NullMarked;

/** DNS lookups of SRV records and addresses. */
@NullMarked
module io.quorate.api.dns {
    requires static transitive org.jspecify;
    requires java.naming;

    exports io.quorate.api.dns;
}
