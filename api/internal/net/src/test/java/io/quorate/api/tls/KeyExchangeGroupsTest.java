package io.quorate.api.tls;

import static io.quorate.api.tls.TlsConfigs.issue;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.testing.Certificates;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;

final class KeyExchangeGroupsTest {
    /** The first row has the order of Go 1.27. */
    @ParameterizedTest
    @CsvSource({
        "TLSv1.3, secp384r1 secp521r1 x25519 secp256r1, false",
        "TLSv1.3, x25519 secp384r1, false",
        "TLSv1.3, secp384r1, true",
        "TLSv1.3, secp384r1 secp256r1, true",
        "TLSv1.2, secp384r1 x25519 secp256r1, true"
    })
    void listenerUsesP384OnlyIfTheClientMayNeedIt(
            String protocol, String groups, boolean hasP384, @TempDir Path directory)
            throws Exception {
        var tls =
                new TlsContexts(
                        issue(new Certificates(directory), "a", "a", "127.0.0.1"),
                        TlsPolicy.DEFAULT);
        SSLEngine server = tls.listenerContext("rejected").createSSLEngine("127.0.0.1", 1);
        SSLEngine client = tls.clientContext().createSSLEngine("127.0.0.1", 1);
        client.setUseClientMode(true);
        SSLParameters parameters = client.getSSLParameters();
        parameters.setProtocols(new String[] {protocol});
        parameters.setNamedGroups(groups.split(" "));
        client.setSSLParameters(parameters);
        ByteBuffer hello = ByteBuffer.allocate(1 << 16);
        client.wrap(ByteBuffer.allocate(0), hello);
        server.unwrap(hello.flip(), ByteBuffer.allocate(1 << 16));

        PeerSslContextTest.finish(client, server);

        assertEquals(protocol, server.getSession().getProtocol());
        assertEquals(
                hasP384, List.of(server.getSSLParameters().getNamedGroups()).contains("secp384r1"));
    }
}
