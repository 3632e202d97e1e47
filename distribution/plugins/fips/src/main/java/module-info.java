import org.jspecify.annotations.NullMarked;

/** An optional cryptography plugin on the Bouncy Castle FIPS module. */
@NullMarked
module io.quorate.plugin.fips {
    requires static transitive org.jspecify;
    requires io.quorate.spi.extension;
    requires java.logging;
    requires org.bouncycastle.fips.core;
    requires org.bouncycastle.fips.tls;

    provides io.quorate.spi.crypto.CryptoProvider with
            io.quorate.plugin.fips.FipsCryptoProvider;
}
