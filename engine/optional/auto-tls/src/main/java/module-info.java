import org.jspecify.annotations.NullMarked;

/** Generates self-signed certificates with Bouncy Castle. */
@NullMarked
module io.quorate.engine.auto.tls {
    requires static transitive org.jspecify;
    requires io.quorate.api.common;
    requires org.bouncycastle.pkix;
    requires org.bouncycastle.provider;

    provides io.quorate.api.optional.CertificateGenerator with
            io.quorate.engine.autotls.BouncyCastleGenerator;
}
