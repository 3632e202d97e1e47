package io.quorate.api.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** Keys and trust of a client that is no member: a tool, a program, a proxy. */
public final class ClientContext {
    private ClientContext() {}

    /**
     * Reads the files as they are now. Servers are judged as Go would; their host is looked at
     * where the connection asks for that ({@code HTTPS} as its algorithm).
     *
     * @param trustedCa whose signatures count; without it the system roots, as Go finds them
     * @param certificate to show to servers that ask for one
     * @param key of the certificate
     * @param trustsAnybody takes any server; for tests
     * @throws IOException for a file that cannot be read
     * @throws GeneralSecurityException for one that cannot be used
     */
    public static SSLContext of(
            Optional<Path> trustedCa,
            Optional<Path> certificate,
            Optional<Path> key,
            boolean trustsAnybody)
            throws IOException, GeneralSecurityException {
        KeyManager[] keys = {};
        if (certificate.isPresent()) {
            keys = new KeyManager[] {Identity.read(certificate.get(), key.orElseThrow())};
        }
        TrustManager trust = trustsAnybody ? new TrustsAnybody() : Trust.in(trustedCa);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys, new TrustManager[] {trust}, null);
        return context;
    }
}
