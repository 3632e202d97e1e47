package io.quorate.engine.service.policy;

import io.quorate.api.tls.x509.CommonName;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * The client of a request, as recorded in the audit log.
 *
 * @param address the IP address and port; empty for a Unix domain socket
 * @param certificate the common name of the client certificate; empty if there is none
 */
public record ClientInfo(String address, String certificate) {
    /**
     * Describes the client of a connection.
     *
     * @param address the remote address
     * @param chain the client's certificate chain, leaf first
     */
    public static ClientInfo of(
            @Nullable SocketAddress address, @Nullable List<Certificate> chain) {
        String name =
                chain != null && chain.getFirst() instanceof X509Certificate leaf
                        ? CommonName.of(leaf).orElse("")
                        : "";
        return new ClientInfo(formatAddress(address), name);
    }

    private static String formatAddress(@Nullable SocketAddress address) {
        if (!(address instanceof InetSocketAddress inet) || inet.isUnresolved()) return "";
        String host = inet.getAddress().getHostAddress();
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + inet.getPort();
    }
}
