package io.quorate.api.tls.x509;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.tls.pem.Pem;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Map;

/**
 * A CA file that is reread for each connection, so that CAs can be rotated without a restart.
 * Thread-safe.
 *
 * <p>While the file is missing or invalid, the most recent valid certificates remain in effect.
 * This trusts no additional CA, and keeps the member connected to its peers.
 */
public final class ReloadingCaFile {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.tls");

    private final Path file;
    // Guarded by this.
    private byte[] content;
    private GoTrustManager trustManager;
    private String lastError = "";

    /**
     * Loads the file.
     *
     * @throws IOException if it cannot be read
     * @throws GeneralSecurityException if it contains an invalid certificate
     */
    public ReloadingCaFile(Path file) throws IOException, GeneralSecurityException {
        this.file = file;
        this.content = Pem.read(file);
        this.trustManager = new GoTrustManager(Pem.certificates(file, content));
    }

    /** Rereads the file and returns a trust manager for the most recent valid certificates. */
    public synchronized GoTrustManager currentTrustManager() {
        try {
            byte[] latestContent = Pem.read(file);
            if (Arrays.equals(latestContent, content)) {
                lastError = "";
                return trustManager;
            }
            trustManager = new GoTrustManager(Pem.certificates(file, latestContent));
            content = latestContent;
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
