package io.quorate.api.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;

/** Supplies the certificate and the key for each new connection. Thread-safe. */
interface KeySource {
    /** Returns the same instance for as long as the key is unchanged. */
    SingleCertificateKeyManager currentKeyManager() throws IOException, GeneralSecurityException;

    /** Returns whether the key is in a PKCS #11 token. */
    default boolean isInToken() {
        return false;
    }
}
