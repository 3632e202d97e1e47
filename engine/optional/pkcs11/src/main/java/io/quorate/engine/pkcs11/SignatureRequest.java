package io.quorate.engine.pkcs11;

import java.util.List;

/**
 * A message to sign, and the signature scheme.
 *
 * @param hash one of {@link #HASHES}, or empty if the message is a digest for ECDSA
 * @param saltBytes the salt length of RSA-PSS, or -1 for other schemes
 */
record SignatureRequest(String hash, int saltBytes, byte[] message) {
    /** The supported hash functions, in the order in which PKCS #11 numbers their mechanisms. */
    static final List<String> HASHES = List.of("SHA256", "SHA384", "SHA512");

    /** Shows whether a key can sign, and whether it belongs to a certificate. */
    static final SignatureRequest TRIAL = new SignatureRequest("SHA256", -1, new byte[1]);
}
