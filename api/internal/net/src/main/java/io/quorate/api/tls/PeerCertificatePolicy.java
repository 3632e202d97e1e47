package io.quorate.api.tls;

import io.quorate.api.common.IpLiteral;
import io.quorate.api.tls.pem.RevocationLists;
import io.quorate.api.tls.x509.CommonName;
import io.quorate.api.tls.x509.HostNameMatcher;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A trust manager that adds etcd's checks to chain validation. Every certificate must match the
 * allowed common names or hosts. It must also not be revoked, which etcd checks only for clients.
 * On peer and metrics listeners, a client certificate must match the client's address; as in etcd,
 * client listeners do not check this. A failed check aborts the handshake.
 */
final class PeerCertificatePolicy extends X509ExtendedTrustManager {
    /** A longer list of CAs, which is only a hint for clients, may not fit a provider's buffer. */
    private static final int MAX_ISSUER_BYTES = 6 << 10;

    private final X509ExtendedTrustManager delegate;
    private final TlsConfig config;
    private final Optional<RevocationLists> revocationLists;
    private final AddressCheck addressCheck;
    private final Optional<MemberCertificateCheck> memberCheck;
    private final boolean sharedContext;

    /** The engines whose client's address is checked. That of a socket always is. */
    enum AddressCheck {
        NONE,
        /** Those with a peer port. A client of a Unix domain socket has none. */
        TCP,
        ALL
    }

    /**
     * Creates a policy.
     *
     * @param delegate validates certificate chains and the host names of servers
     * @param sharedContext whether other connections could resume the sessions
     */
    PeerCertificatePolicy(
            X509ExtendedTrustManager delegate,
            TlsConfig config,
            Optional<RevocationLists> revocationLists,
            AddressCheck addressCheck,
            Optional<MemberCertificateCheck> memberCheck,
            boolean sharedContext) {
        this.memberCheck = memberCheck;
        this.sharedContext = sharedContext;
        this.delegate = delegate;
        this.config = config;
        this.revocationLists = revocationLists;
        this.addressCheck = addressCheck;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        delegate.checkClientTrusted(chain, authType, socket);
        preventResumption(((SSLSocket) socket).getHandshakeSession());
        checkAllowedNames(chain[0]);
        checkClientAddress(chain[0], socket.getInetAddress());
        if (memberCheck.isPresent()) memberCheck.get().check(chain);
        checkRevocation(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        delegate.checkClientTrusted(chain, authType, engine);
        preventResumption(engine.getHandshakeSession());
        checkAllowedNames(chain[0]);
        if (addressCheck == AddressCheck.ALL
                || (addressCheck == AddressCheck.TCP && engine.getPeerPort() >= 0)) {
            // A host name would come from a reverse lookup, which the client may control.
            String host = engine.getPeerHost();
            checkClientAddress(
                    chain[0],
                    host == null
                            ? null
                            : IpLiteral.parse(IpLiteral.withoutZone(host)).orElse(null));
        }
        if (memberCheck.isPresent()) memberCheck.get().check(chain);
        checkRevocation(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType)
            throws CertificateException {
        throw new CertificateException("cannot verify a certificate without its connection");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        delegate.checkServerTrusted(chain, authType, socket);
        preventResumption(((SSLSocket) socket).getHandshakeSession());
        checkAllowedNames(chain[0]);
        checkRevocation(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        delegate.checkServerTrusted(chain, authType, engine);
        preventResumption(engine.getHandshakeSession());
        checkAllowedNames(chain[0]);
        checkRevocation(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType)
            throws CertificateException {
        throw new CertificateException("cannot verify a certificate without its connection");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        X509Certificate[] issuers = delegate.getAcceptedIssuers();
        int bytes = 0;
        for (var issuer : issuers) bytes += issuer.getSubjectX500Principal().getEncoded().length;
        return bytes <= MAX_ISSUER_BYTES || TlsProvider.isJdk(TlsProvider.current())
                ? issuers
                : new X509Certificate[0];
    }

    /** A resumed session would skip all checks of this class. */
    private void preventResumption(SSLSession session) throws CertificateException {
        if (!sharedContext) return;
        session.invalidate();
        if (session.isValid()) {
            throw new CertificateException("the TLS provider cannot invalidate a session");
        }
    }

    private void checkAllowedNames(X509Certificate certificate) throws CertificateException {
        List<String> allowedCommonNames = config.allowedCommonNames();
        List<String> allowedHosts = config.allowedHosts();
        if (allowedCommonNames.isEmpty() && allowedHosts.isEmpty()) return;
        if (CommonName.of(certificate).filter(allowedCommonNames::contains).isPresent()) return;
        if (allowedHosts.stream()
                .anyMatch(host -> HostNameMatcher.matchesHost(certificate, host))) {
            return;
        }
        throw new CertificateException("client certificate authentication failed");
    }

    private void checkClientAddress(X509Certificate certificate, @Nullable InetAddress address)
            throws CertificateException {
        if (config.skipClientSanVerification()) return;
        if (address == null) {
            throw new CertificateException(
                    "cannot verify the client certificate: the client's IP address is unknown; the transport must pass it to createSSLEngine");
        }
        String error = HostNameMatcher.clientAddressError(certificate, address);
        if (!error.isEmpty()) throw new CertificateException(error);
    }

    private void checkRevocation(X509Certificate[] chain) throws CertificateException {
        if (revocationLists.isEmpty()) return;
        Set<BigInteger> revokedSerials;
        try {
            revokedSerials = revocationLists.get().revokedSerials();
        } catch (IOException e) {
            throw new CertificateException(e.getMessage(), e);
        }
        for (X509Certificate certificate : chain) {
            if (!revokedSerials.contains(certificate.getSerialNumber())) continue;
            String serial = certificate.getSerialNumber().toString(16);
            throw new CertificateException(
                    "transport: certificate serial "
                            + (serial.length() % 2 == 0 ? serial : "0" + serial)
                            + " revoked");
        }
    }
}
