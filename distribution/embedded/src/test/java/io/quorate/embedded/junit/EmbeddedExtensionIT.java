package io.quorate.embedded.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.quorate.embedded.EmbeddedCluster;
import io.quorate.embedded.EmbeddedServer;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

@Timeout(180)
@ExtendWith(EmbeddedExtension.class)
@Tag("ci")
class EmbeddedExtensionIT {
    private static final ByteSequence KEY = ByteSequence.from("key", StandardCharsets.UTF_8);

    private static String httpGet(String url) throws IOException {
        return readBody(URI.create(url).toURL().openConnection());
    }

    private static String readBody(URLConnection connection) throws IOException {
        try (InputStream in = connection.getInputStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void servesHttpEndpointsOnClassPath(EmbeddedServer server) throws Exception {
        assertFalse(EmbeddedServer.class.getModule().isNamed());
        assertTrue(httpGet(server.endpoint() + "/health").contains("\"true\""));
        assertTrue(httpGet(server.endpoint() + "/metrics").contains("etcd_server_has_leader 1"));
        assertTrue(httpGet(server.endpoint() + "/v2/keys/").contains("\"action\":\"get\""));
        URLConnection putConnection =
                URI.create(server.endpoint() + "/v3/kv/put").toURL().openConnection();
        putConnection.setDoOutput(true);
        putConnection
                .getOutputStream()
                .write("{\"key\":\"YQ==\"}".getBytes(StandardCharsets.UTF_8));
        assertTrue(readBody(putConnection).contains("\"revision\":\"2\""));
    }

    @Test
    void injectedClusterHasThreeMembers(EmbeddedCluster cluster) throws Exception {
        try (Client client =
                Client.builder().endpoints(cluster.endpoints().toArray(String[]::new)).build()) {
            assertEquals(3, client.getClusterClient().listMember().get().getMembers().size());
        }
    }

    @Nested
    class PerTestScope {
        private static final List<String> USED_ENDPOINTS = new ArrayList<>();
        private final EmbeddedServer constructorServer;

        PerTestScope(EmbeddedServer server) {
            constructorServer = server;
        }

        @RepeatedTest(2)
        void eachTestGetsNewServer(EmbeddedServer server) throws Exception {
            USED_ENDPOINTS.add(server.endpoint());
            assertSame(constructorServer, server);
            try (Client client = Client.builder().endpoints(server.endpoint()).build()) {
                assertEquals(2, client.getKVClient().put(KEY, KEY).get().getHeader().getRevision());
            }
        }

        @AfterAll
        static void assertServersClosed() {
            for (String endpoint : USED_ENDPOINTS) {
                assertThrows(IOException.class, () -> httpGet(endpoint + "/health"));
            }
        }
    }

    @Nested
    class PerClassScope {
        private static EmbeddedServer sharedServer;

        @BeforeAll
        static void injectSharedServer(EmbeddedServer server) {
            sharedServer = server;
        }

        @RepeatedTest(2)
        void testsShareServerFromBeforeAll(EmbeddedServer server) throws IOException {
            assertSame(sharedServer, server);
            assertTrue(httpGet(server.endpoint() + "/health").contains("\"true\""));
        }
    }
}
