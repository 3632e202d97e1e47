package io.quorate.api.optional;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;

/** Finds private keys in PKCS #11 tokens. {@code engine/pkcs11} provides it. Thread-safe. */
public interface TokenKeys {
    /** The module that provides this service. */
    String MODULE = "engine/pkcs11";

    /** The name of the JCA provider that signs with these keys. */
    String JCA_PROVIDER = "QuoratePKCS11";

    /** The most signatures that one library computes at the same time. */
    int MAX_CONCURRENT_SIGNATURES = 8;

    /**
     * Finds the private key for a public key, and installs the JCA provider that signs with it.
     *
     * @param uri an RFC 7512 URI with {@code module-path} and {@code pin-source}
     * @throws GeneralSecurityException if the URI is invalid, or the token cannot sign with the key
     */
    PrivateKey load(String uri, PublicKey publicKey) throws GeneralSecurityException;
}
