package io.quorate.plugin.ldap;

import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.util.ssl.HostNameSSLSocketVerifier;
import com.unboundid.util.ssl.SSLSocketVerifier;

import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;

/**
 * Verifies that a certificate is valid for the host in the URL. Any IP address must be a subject
 * alternative name of that type (RFC 9525, section 6.4). Thread-safe.
 */
final class StrictHostNameVerifier extends SSLSocketVerifier {
    /** The type {@code iPAddress} of a subject alternative name (RFC 5280, section 4.2.1.6). */
    private static final Integer IP_ADDRESS = 7;

    private final SSLSocketVerifier dnsNames =
            new HostNameSSLSocketVerifier(
                    /* allowWildcards= */ true, /* checkCNWhenSubjectAltNameIsPresent= */ false);

    @Override
    public void verifySSLSocket(String host, int port, SSLSocket socket) throws LDAPException {
        Optional<InetAddress> address = parseAddress(host);
        if (address.isEmpty()) {
            dnsNames.verifySSLSocket(host, port, socket);
        } else if (!certifiedAddresses(socket).contains(address.get())) {
            throw new LDAPException(
                    ResultCode.CONNECT_ERROR,
                    "the server's certificate is not valid for the IP address " + host);
        }
    }

    private static List<InetAddress> certifiedAddresses(SSLSocket socket) throws LDAPException {
        try {
            var certificate = (X509Certificate) socket.getSession().getPeerCertificates()[0];
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            if (names == null) return List.of();
            return names.stream()
                    .filter(name -> IP_ADDRESS.equals(name.getFirst()))
                    .flatMap(name -> parseAddress(String.valueOf(name.get(1))).stream())
                    .toList();
        } catch (SSLPeerUnverifiedException | CertificateParsingException e) {
            throw new LDAPException(
                    ResultCode.CONNECT_ERROR, "cannot verify the server's certificate: " + e, e);
        }
    }

    private static Optional<InetAddress> parseAddress(String text) {
        try {
            return Optional.of(InetAddress.ofLiteral(text));
        } catch (IllegalArgumentException notAnAddress) {
            return Optional.empty();
        }
    }
}
