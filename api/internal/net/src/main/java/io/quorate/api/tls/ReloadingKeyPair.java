package io.quorate.api.tls;

import io.quorate.api.tls.pem.Pem;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;

/**
 * A certificate file and its key file, which are reread for each connection. They are parsed only
 * when their content has changed, because checking that they match can take a private key
 * operation, which is the most expensive part of a handshake. Thread-safe.
 */
final class ReloadingKeyPair {
    private final Path certificate;
    private final Path key;
    private volatile Parsed latest;

    /** Loads the files, and fails like {@link #currentKeyManager}. */
    ReloadingKeyPair(Path certificate, Path key) throws IOException, GeneralSecurityException {
        this.certificate = certificate;
        this.key = key;
        this.latest = parse(Pem.read(certificate), Pem.read(key));
    }

    /**
     * Returns a key manager for the current content of the files.
     *
     * @throws IOException if a file cannot be read
     * @throws GeneralSecurityException if either is invalid, or the key does not match the
     *     certificate
     */
    SingleCertificateKeyManager currentKeyManager() throws IOException, GeneralSecurityException {
        byte[] certificatePem = Pem.read(certificate);
        byte[] keyPem = Pem.read(key);
        Parsed parsed = latest;
        if (!Arrays.equals(certificatePem, parsed.certificatePem)
                || !MessageDigest.isEqual(keyPem, parsed.keyPem)) {
            parsed = parse(certificatePem, keyPem);
            latest = parsed;
        }
        return parsed.keyManager;
    }

    private Parsed parse(byte[] certificatePem, byte[] keyPem)
            throws IOException, GeneralSecurityException {
        var chain = Pem.certificates(certificate, certificatePem);
        var privateKey = Pem.privateKey(key.toString(), keyPem);
        try {
            return new Parsed(
                    certificatePem, keyPem, SingleCertificateKeyManager.of(chain, privateKey));
        } catch (GeneralSecurityException e) {
            throw new GeneralSecurityException(
                    "%s: %s is not the key of %s".formatted(e.getMessage(), key, certificate), e);
        }
    }

    private record Parsed(
            byte[] certificatePem, byte[] keyPem, SingleCertificateKeyManager keyManager) {}
}
