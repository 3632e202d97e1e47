package io.quorate.api.tls;

import io.quorate.api.tls.x509.GoTrustManager;
import io.quorate.api.tls.x509.InsecureTrustManager;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** Keys and trust of a client that is no member: a tool, a program, a proxy. */
public final class ClientSslContexts {
    private ClientSslContexts() {}

    /**
     * Reads the files as they are now. Servers are judged as Go would; their host is looked at
     * where the connection asks for that ({@code HTTPS} as its algorithm).
     *
     * @param trustedCa whose signatures count; without it the system roots, as Go finds them
     * @param certificate to show to servers that ask for one
     * @param key of the certificate
     * @param insecureSkipVerify takes any server; for tests
     * @throws IOException for a file that cannot be read
     * @throws GeneralSecurityException for one that cannot be used
     */
    public static SSLContext create(
            Optional<Path> trustedCa,
            Optional<Path> certificate,
            Optional<Path> key,
            boolean insecureSkipVerify)
            throws IOException, GeneralSecurityException {
        KeyManager[] keyManagers = {};
        if (certificate.isPresent()) {
            keyManagers =
                    new KeyManager[] {
                        SingleCertificateKeyManager.read(certificate.get(), key.orElseThrow())
                    };
        }
        TrustManager trustManager =
                insecureSkipVerify ? new InsecureTrustManager() : GoTrustManager.load(trustedCa);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keyManagers, new TrustManager[] {trustManager}, null);
        return context;
    }
}
