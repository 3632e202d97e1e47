import org.jspecify.annotations.NullMarked;

/** DNS lookups for cluster discovery, with a relocated copy of dnsjava. */
@NullMarked
module io.quorate.api.dns {
    requires static transitive org.jspecify;
    requires io.quorate.api.common;
    // For dnsjava, which reads the name servers of Windows through JNDI.
    requires java.naming;
    requires org.slf4j;

    exports io.quorate.api.dns;
}
