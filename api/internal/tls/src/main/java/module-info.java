import org.jspecify.annotations.NullMarked;

/** TLS from PEM files for servers and clients, with Go's certificate validation rules. */
@NullMarked
module io.quorate.api.tls {
    requires static transitive org.jspecify;
    requires io.quorate.api.common;
    requires java.naming;
    // Modules that call SelfSignedCertificates must require Bouncy Castle themselves; etcdctl and
    // the gateway start faster without it.
    requires static org.bouncycastle.pkix;
    requires static org.bouncycastle.provider;

    exports io.quorate.api.tls;
    exports io.quorate.api.tls.pem;
    exports io.quorate.api.tls.x509;
}
