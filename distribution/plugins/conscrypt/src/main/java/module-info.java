import org.jspecify.annotations.NullMarked;

/** An optional cryptography plugin that performs TLS with BoringSSL. */
@NullMarked
module io.quorate.plugin.conscrypt {
    requires static transitive org.jspecify;
    requires io.quorate.spi.extension;
    requires org.conscrypt;
    // For Conscrypt, which as an automatic module declares no dependencies.
    requires java.logging;

    provides io.quorate.spi.crypto.CryptoProvider with
            io.quorate.plugin.conscrypt.ConscryptCryptoProvider;
}
