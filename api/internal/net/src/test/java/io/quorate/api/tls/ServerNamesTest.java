package io.quorate.api.tls;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;

final class ServerNamesTest {
    @ParameterizedTest
    @CsvSource({
        "stack_etcd1, stack_etcd1",
        "ETCD.example., ETCD.example",
        "1.2.3, 1.2.3",
        "127.0.0.1, ''",
        "fe80::1%eth0, ''",
        "'', ''"
    })
    void clientHelloCarriesTheNameThatGoSends(String host, String name) throws Exception {
        byte[] hello = clientHello(host);
        var connection = new ByteArrayInputStream(Arrays.copyOf(hello, hello.length + 9));

        assertArrayEquals(hello, ServerNames.readFirstRecord(connection));
        assertEquals(name, ServerNames.fromClientHello(ByteBuffer.wrap(hello)));
    }

    @Test
    void truncatedOrCorruptedRecordNeverThrows() throws Exception {
        byte[] hello = clientHello("a.example");
        for (int offset = 0; offset < hello.length; offset++) {
            assertEquals("", ServerNames.fromClientHello(ByteBuffer.wrap(hello, 0, offset)));
            byte[] corrupted = hello.clone();
            corrupted[offset] ^= (byte) 0xff;
            assertTrue(ServerNames.fromClientHello(ByteBuffer.wrap(corrupted)).length() <= 255);
        }
    }

    private static byte[] clientHello(String host) throws Exception {
        SSLEngine engine = SSLContext.getDefault().createSSLEngine();
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setServerNames(ServerNames.of(host));
        engine.setSSLParameters(parameters);
        ByteBuffer record = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), record);
        return Arrays.copyOf(record.array(), record.position());
    }
}
