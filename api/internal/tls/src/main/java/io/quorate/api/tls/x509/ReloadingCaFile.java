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
 * The trusted certificates of a file, as it is at each connection, so that an authority can be
 * exchanged without a restart (TL-09). Any thread.
 *
 * <p>While the file is missing or cannot be read, the last ones that could count: the member is no
 * less safe for that, and keeps its peers.
 */
public final class ReloadingCaFile {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.tls");

    private final Path file;
    // Guarded by this.
    private byte[] content;
    private GoTrustManager trustManager;
    private String lastError = "";

    /**
     * @throws IOException for a file that cannot be read
     * @throws GeneralSecurityException for one that cannot be used
     */
    public ReloadingCaFile(Path file) throws IOException, GeneralSecurityException {
        this.file = file;
        this.content = Pem.read(file);
        this.trustManager = new GoTrustManager(Pem.certificates(file, content));
    }

    public synchronized GoTrustManager current() {
        try {
            byte[] latest = Pem.read(file);
            if (Arrays.equals(latest, content)) {
                lastError = "";
                return trustManager;
            }
            trustManager = new GoTrustManager(Pem.certificates(file, latest));
            content = latest;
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
                        "cannot use the trusted certificates; those of before still count",
                        Map.of("trusted-ca-file", file.toString(), "error", lastError));
            }
        }
        return trustManager;
    }
}
