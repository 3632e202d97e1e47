package io.quorate.engine.service.policy;

import io.quorate.api.tls.x509.CommonName;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * Where a call comes from, as the audit log tells it.
 *
 * @param address and port; empty for a socket of the file system
 * @param certificate the common name in its certificate; empty for none
 */
public record ClientInfo(String address, String certificate) {
    /**
     * @param address of the connection's other end
     * @param chain the certificates that it has shown, its own first
     */
    public static ClientInfo of(SocketAddress address, List<Certificate> chain) {
        String name =
                chain != null && chain.getFirst() instanceof X509Certificate leaf
                        ? CommonName.of(leaf).orElse("")
                        : "";
        return new ClientInfo(formatAddress(address), name);
    }

    private static String formatAddress(SocketAddress address) {
        if (!(address instanceof InetSocketAddress inet) || inet.isUnresolved()) return "";
        String host = inet.getAddress().getHostAddress();
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + inet.getPort();
    }
}
