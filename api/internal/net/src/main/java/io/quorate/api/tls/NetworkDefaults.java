package io.quorate.api.tls;

import java.security.Security;

/**
 * JVM-wide settings that make name resolution and TLS behave as in Go. Only programs apply them;
 * libraries must not change the settings of the host JVM.
 */
public final class NetworkDefaults {
    private static final String DISABLED_EXTENSIONS_PROPERTY = "jdk.tls.server.disableExtensions";

    private static final String TICKETS_PROPERTY = "jdk.tls.server.enableSessionTicketExtension";

    private NetworkDefaults() {}

    static boolean issuesSessionTickets() {
        return !"false".equalsIgnoreCase(System.getProperty(TICKETS_PROPERTY));
    }

    /**
     * Applies the settings. Call it first in {@code main}: the JDK reads each of them once.
     *
     * <ul>
     *   <li>DNS results are not cached. The JDK keeps addresses for 30 s and failures for 10 s, so
     *       a peer with a new IP address stays unreachable for that long. The system properties
     *       {@code sun.net.inetaddr.ttl} and {@code sun.net.inetaddr.negative.ttl} (seconds) turn
     *       caching back on.
     *   <li>TLS servers ignore SNI. The JDK aborts the handshake for names such as {@code
     *       stack_etcd1}, and no listener selects its certificate by name.
     *   <li>TLS 1.3 connections start no key update, unless the system property {@code
     *       quorate.tls.keyUpdates} is true. JDK 25 repeats the request until Go clients disconnect
     *       (JDK-8329548). On JDK 27 too, an update can end a busy peer connection.
     *   <li>TLS servers issue no stateless session tickets, so that {@link TlsContexts} can share a
     *       context without resuming sessions.
     *   <li>TLS servers refuse renegotiation, also on the engines and sockets of transport plugins.
     * </ul>
     */
    public static void apply() {
        System.setProperty(TICKETS_PROPERTY, "false");
        System.setProperty("jdk.tls.rejectClientInitiatedRenegotiation", "true");
        Security.setProperty(
                "networkaddress.cache.ttl", System.getProperty("sun.net.inetaddr.ttl", "0"));
        Security.setProperty(
                "networkaddress.cache.negative.ttl",
                System.getProperty("sun.net.inetaddr.negative.ttl", "0"));
        String disabledExtensions =
                System.getProperty(DISABLED_EXTENSIONS_PROPERTY, "").replace("\"", "");
        System.setProperty(
                DISABLED_EXTENSIONS_PROPERTY,
                (disabledExtensions.isEmpty() ? "" : disabledExtensions + ",") + "server_name");
        if (!Boolean.getBoolean("quorate.tls.keyUpdates")) {
            Security.setProperty(
                    "jdk.tls.keyLimits",
                    "AES/GCM/NoPadding KeyUpdate 2^62, ChaCha20-Poly1305 KeyUpdate 2^62");
        }
    }
}
