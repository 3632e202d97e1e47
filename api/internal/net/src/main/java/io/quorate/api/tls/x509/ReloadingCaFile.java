package io.quorate.api.tls.x509;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.tls.pem.Pem;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Map;

/**
 * A CA file that is reread for each connection, so that CAs can be rotated without a restart.
 * Thread-safe.
 *
 * <p>While the file is missing or invalid, the most recent valid certificates remain in effect.
 * This trusts no additional CA, and keeps the member connected to its peers.
 */
public final class ReloadingCaFile {
    private static final System.Logger LOG = LogFields.logger("io.quorate.api.tls");

    private final Path file;
    // Written under this. The trust manager is written before its content, and read after it.
    private volatile ByteBuffer content;
    private volatile GoTrustManager trustManager;
    private volatile String lastError = "";

    /**
     * Loads the file.
     *
     * @throws IOException if it cannot be read
     * @throws GeneralSecurityException if it contains an invalid certificate
     */
    public ReloadingCaFile(Path file) throws IOException, GeneralSecurityException {
        this.file = file;
        byte[] bytes = Pem.read(file);
        this.trustManager = new GoTrustManager(Pem.certificates(file, bytes));
        this.content = ByteBuffer.wrap(bytes);
    }

    /** Rereads the file and returns a trust manager for the most recent valid certificates. */
    public GoTrustManager currentTrustManager() {
        return lastError.isEmpty() && isUnchanged() ? trustManager : reload();
    }

    /** Takes no lock, so that concurrent handshakes do not wait for each other's reads. */
    private boolean isUnchanged() {
        try {
            return ByteBuffer.wrap(Pem.read(file)).equals(content);
        } catch (IOException e) {
            return false;
        }
    }

    /** Reads the file again under the lock, so that older content cannot replace newer content. */
    private synchronized GoTrustManager reload() {
        try {
            byte[] latestContent = Pem.read(file);
            if (ByteBuffer.wrap(latestContent).equals(content)) {
                lastError = "";
                return trustManager;
            }
            trustManager = new GoTrustManager(Pem.certificates(file, latestContent));
            content = ByteBuffer.wrap(latestContent);
            lastError = "";
            LOG.log(
                    INFO,
                    "trusted certificates changed",
                    Map.of("trusted-ca-file", file.toString()));
        } catch (IOException | GeneralSecurityException e) {
            if (!e.toString().equals(lastError)) {
                lastError = e.toString();
                LOG.log(
                        WARNING,
                        "failed to reload the trusted CA file; keeping the previous certificates",
                        Map.of("trusted-ca-file", file.toString(), "error", lastError));
            }
        }
        return trustManager;
    }
}
