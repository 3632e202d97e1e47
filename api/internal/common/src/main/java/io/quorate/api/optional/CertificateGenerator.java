package io.quorate.api.optional;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.List;

/** Encodes a key pair that is new for each instance. {@code engine/auto-tls} provides it. */
public interface CertificateGenerator {
    /** Returns the private key as DER in the SEC 1 format (RFC 5915), which Go writes. */
    byte[] encodePrivateKey() throws IOException;

    /** Returns a self-signed DER certificate for the given DNS names and IP addresses. */
    byte[] createCertificate(List<String> hosts, Instant notBefore, Instant notAfter)
            throws IOException, GeneralSecurityException;
}
