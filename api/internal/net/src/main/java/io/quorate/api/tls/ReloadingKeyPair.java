package io.quorate.api.tls;

import io.quorate.api.tls.pem.Pem;
import io.quorate.api.tls.pkcs11.Pkcs11Key;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Optional;

/**
 * A certificate file and its key file, which are reread for each connection. They are parsed only
 * when their content has changed, because checking that they match can take a private key
 * operation, which is the most expensive part of a handshake. The key may instead be a PKCS #11
 * URI, which is resolved again when the certificate changes. Thread-safe.
 */
final class ReloadingKeyPair {
    private final Path certificate;
    private final Path key;
    private final Optional<Path> passphraseFile;
    private final boolean isInToken;
    private volatile Parsed latest;

    /** Loads the files, and fails like {@link #currentKeyManager}. */
    ReloadingKeyPair(Path certificate, Path key, Optional<Path> passphraseFile)
            throws IOException, GeneralSecurityException {
        this.certificate = certificate;
        this.key = key;
        this.passphraseFile = passphraseFile;
        this.isInToken = key.toString().regionMatches(true, 0, "pkcs11:", 0, 7);
        this.latest = parse(Pem.read(certificate), readKey());
    }

    /**
     * Returns a key manager for the current content of the files. While that is unchanged, returns
     * the same instance and does not contact a token.
     *
     * @throws IOException if a file cannot be read
     * @throws GeneralSecurityException if either is invalid, or the key does not match the
     *     certificate
     */
    SingleCertificateKeyManager currentKeyManager() throws IOException, GeneralSecurityException {
        byte[] certificatePem = Pem.read(certificate);
        byte[] keyPem = readKey();
        Parsed parsed = latest;
        if (!Arrays.equals(certificatePem, parsed.certificatePem)
                || !MessageDigest.isEqual(keyPem, parsed.keyPem)) {
            parsed = parse(certificatePem, keyPem);
            latest = parsed;
        }
        return parsed.keyManager;
    }

    /** Returns the last key manager without reading the files, which may be pipes. */
    SingleCertificateKeyManager latestKeyManager() {
        return latest.keyManager;
    }

    private byte[] readKey() throws IOException {
        return isInToken ? new byte[0] : Pem.read(key);
    }

    private Parsed parse(byte[] certificatePem, byte[] keyPem)
            throws IOException, GeneralSecurityException {
        var chain = Pem.certificates(certificate, certificatePem);
        var privateKey =
                isInToken
                        ? Pkcs11Key.load(key.toString(), chain.getFirst().getPublicKey())
                        : Pem.privateKey(key.toString(), keyPem, passphraseFile);
        try {
            return new Parsed(
                    certificatePem, keyPem, SingleCertificateKeyManager.of(chain, privateKey));
        } catch (GeneralSecurityException e) {
            throw new GeneralSecurityException(
                    "%s: %s is not the key of %s".formatted(e.getMessage(), key, certificate), e);
        } catch (AssertionError e) {
            // The FIPS module reports a key that is not approved with a subclass.
            throw new GeneralSecurityException(
                    "cannot use the key of %s (%s); see the supported keys in docs/operations/cryptography.md"
                            .formatted(certificate, e.getMessage()),
                    e);
        }
    }

    private record Parsed(
            byte[] certificatePem, byte[] keyPem, SingleCertificateKeyManager keyManager) {}
}
