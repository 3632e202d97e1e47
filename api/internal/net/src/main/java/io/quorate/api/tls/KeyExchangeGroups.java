package io.quorate.api.tls;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;

/**
 * Makes a server prefer X25519 to the larger classical groups. The JDK follows the client's
 * preference, and Go prefers P-384, with which a handshake costs 60% more CPU time.
 */
final class KeyExchangeGroups {
    // From RFC 8446, sections 4.2, 4.2.1 and 4.2.7.
    private static final int SUPPORTED_GROUPS_EXTENSION = 10;
    private static final int SUPPORTED_VERSIONS_EXTENSION = 43;
    private static final int TLS_1_3 = 0x0304;
    private static final int X25519 = 0x001d;

    private static final Set<String> COSTLY_GROUPS = Set.of("secp384r1", "secp521r1", "x448");

    private KeyExchangeGroups() {}

    /**
     * Disables the costly groups of an engine if its client can do without them. Before TLS 1.3,
     * the groups also limit the curves of certificates, so such a handshake keeps all of them.
     *
     * @param engine a server's engine that has not begun its handshake
     * @param clientHello the first bytes of the connection; its position is not changed
     */
    static void preferCheap(SSLEngine engine, ByteBuffer clientHello) {
        if (!offers(clientHello, SUPPORTED_VERSIONS_EXTENSION, 1, TLS_1_3)
                || !offers(clientHello, SUPPORTED_GROUPS_EXTENSION, 2, X25519)) {
            return;
        }
        SSLParameters parameters = engine.getSSLParameters();
        String[] groups = parameters.getNamedGroups();
        if (groups == null
                || !List.of(groups).contains("x25519")
                || !List.of(parameters.getProtocols()).contains("TLSv1.3")) {
            return;
        }
        parameters.setNamedGroups(
                Arrays.stream(groups)
                        .filter(group -> !COSTLY_GROUPS.contains(group))
                        .toArray(String[]::new));
        engine.setSSLParameters(parameters);
    }

    /** Returns whether an extension, which is a length and a list of codes, has a code. */
    private static boolean offers(
            ByteBuffer clientHello, int extension, int lengthBytes, int code) {
        try {
            ByteBuffer data = ServerNames.findExtension(clientHello, extension);
            for (int i = lengthBytes; i + 1 < data.limit(); i += 2) {
                if (data.getChar(i) == code) return true;
            }
            return false;
        } catch (BufferUnderflowException e) {
            return false;
        }
    }
}
