import org.jspecify.annotations.NullMarked;

/** Signs TLS handshakes with keys in PKCS #11 tokens. Experimental. */
@NullMarked
@SuppressWarnings("module") // the digits are not a version
module io.quorate.engine.pkcs11 {
    requires static transitive org.jspecify;
    requires io.quorate.api.common;
    requires io.quorate.api.net;

    provides io.quorate.api.optional.TokenKeys with
            io.quorate.engine.pkcs11.Pkcs11Keys;
}
