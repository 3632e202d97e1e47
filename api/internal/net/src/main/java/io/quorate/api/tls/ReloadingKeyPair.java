package io.quorate.api.tls;

import io.quorate.api.common.ConfigException;
import io.quorate.api.optional.OptionalModules;
import io.quorate.api.optional.TokenKeys;
import io.quorate.api.tls.pem.Pem;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * A certificate file and its key file, which are reread for each connection. The key may instead be
 * a PKCS #11 URI, which is resolved again when the certificate changes. Thread-safe.
 *
 * <p>Loading a key can take a second of CPU time, or a login to a token, and anyone can open a
 * connection. So one thread loads at a time, and only if the content of the files has changed.
 * Content that failed to load is tried again after {@link #RETRY_DELAY}, because the cause may be
 * in the passphrase file or the token.
 */
final class ReloadingKeyPair implements KeySource {
    static final Duration RETRY_DELAY = Duration.ofSeconds(5);

    private final Path certificate;
    private final Path key;
    private final Optional<Path> passphraseFile;
    private final LongSupplier nanoTime;
    private final Lock loadLock = new ReentrantLock();
    // Written under loadLock.
    private volatile @Nullable Loaded loaded;
    // Guarded by loadLock.
    private @Nullable Failure failure;

    private record Content(byte[] certificatePem, byte[] keyPem) {
        boolean isSameAs(Content other) {
            return Arrays.equals(certificatePem, other.certificatePem)
                    && MessageDigest.isEqual(keyPem, other.keyPem);
        }
    }

    private record Loaded(Content content, SingleCertificateKeyManager keyManager) {}

    private record Failure(Content content, Throwable cause, long retryAtNanos) {}

    /** Creates a key pair without reading its files. */
    ReloadingKeyPair(Path certificate, Path key, Optional<Path> passphraseFile) {
        this(certificate, key, passphraseFile, System::nanoTime);
    }

    ReloadingKeyPair(
            Path certificate, Path key, Optional<Path> passphraseFile, LongSupplier nanoTime) {
        this.certificate = certificate;
        this.key = key;
        this.passphraseFile = passphraseFile;
        this.nanoTime = nanoTime;
    }

    /** Returns whether the key is a PKCS #11 URI. */
    @Override
    public boolean isInToken() {
        return key.toString().regionMatches(true, 0, "pkcs11:", 0, 7);
    }

    /**
     * Returns a key manager for the current content of the files. While that is unchanged, returns
     * the same instance and does not contact a token. The first call reads each file only once, so
     * the files may be pipes.
     *
     * @throws IOException if a file cannot be read
     * @throws GeneralSecurityException if either is invalid, or the key does not match the
     *     certificate
     */
    @Override
    public SingleCertificateKeyManager currentKeyManager()
            throws IOException, GeneralSecurityException {
        Loaded latest = loaded;
        if (latest != null && latest.content.isSameAs(read())) return latest.keyManager;
        loadLock.lock();
        try {
            // Reads under the lock, so that older content cannot replace newer content.
            return reload(read());
        } finally {
            loadLock.unlock();
        }
    }

    private Content read() throws IOException {
        return new Content(Pem.read(certificate), isInToken() ? new byte[0] : Pem.read(key));
    }

    private SingleCertificateKeyManager reload(Content content)
            throws IOException, GeneralSecurityException {
        Loaded latest = loaded;
        if (latest != null && latest.content.isSameAs(content)) return latest.keyManager;
        if (failure != null
                && failure.content.isSameAs(content)
                && nanoTime.getAsLong() - failure.retryAtNanos < 0) {
            throw new GeneralSecurityException(failure.cause.getMessage(), failure.cause);
        }
        try {
            SingleCertificateKeyManager keyManager = load(content);
            loaded = new Loaded(content, keyManager);
            failure = null;
            return keyManager;
        } catch (Exception | Error e) {
            failure = new Failure(content, e, nanoTime.getAsLong() + RETRY_DELAY.toNanos());
            throw e;
        }
    }

    private SingleCertificateKeyManager load(Content content)
            throws IOException, GeneralSecurityException {
        var chain = Pem.certificates(certificate, content.certificatePem);
        var privateKey =
                isInToken()
                        ? findInToken(chain.getFirst().getPublicKey())
                        : Pem.privateKey(key.toString(), content.keyPem, passphraseFile);
        try {
            return SingleCertificateKeyManager.of(chain, privateKey);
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

    private PrivateKey findInToken(PublicKey publicKey) throws GeneralSecurityException {
        try {
            return OptionalModules.load(TokenKeys.class, TokenKeys.MODULE, "a pkcs11: URI")
                    .load(key.toString(), publicKey);
        } catch (ConfigException e) {
            throw new GeneralSecurityException(e.getMessage(), e);
        }
    }
}
