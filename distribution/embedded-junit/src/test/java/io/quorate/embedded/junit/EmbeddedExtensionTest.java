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
class EmbeddedExtensionTest {
    private static final ByteSequence KEY = ByteSequence.from("key", StandardCharsets.UTF_8);

    private static String page(String url) throws IOException {
        return answer(URI.create(url).toURL().openConnection());
    }

    private static String answer(URLConnection call) throws IOException {
        try (InputStream in = call.getInputStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void plainHttpIsServedOnTheClassPath(EmbeddedServer server) throws Exception {
        assertFalse(EmbeddedServer.class.getModule().isNamed());
        assertTrue(page(server.endpoint() + "/health").contains("\"true\""));
        assertTrue(page(server.endpoint() + "/metrics").contains("etcd_server_has_leader 1"));
        assertTrue(page(server.endpoint() + "/v2/keys/").contains("\"action\":\"get\""));
        URLConnection put = URI.create(server.endpoint() + "/v3/kv/put").toURL().openConnection();
        put.setDoOutput(true);
        put.getOutputStream().write("{\"key\":\"YQ==\"}".getBytes(StandardCharsets.UTF_8));
        assertTrue(answer(put).contains("\"revision\":\"2\""));
    }

    @Test
    void aClusterHasThreeMembers(EmbeddedCluster cluster) throws Exception {
        try (Client client =
                Client.builder().endpoints(cluster.endpoints().toArray(String[]::new)).build()) {
            assertEquals(3, client.getClusterClient().listMember().get().getMembers().size());
        }
    }

    @Nested
    class ForEachTest {
        private static final List<String> USED = new ArrayList<>();
        private final EmbeddedServer ofConstructor;

        ForEachTest(EmbeddedServer server) {
            ofConstructor = server;
        }

        @RepeatedTest(2)
        void theServerIsNew(EmbeddedServer server) throws Exception {
            USED.add(server.endpoint());
            assertSame(ofConstructor, server);
            try (Client client = Client.builder().endpoints(server.endpoint()).build()) {
                assertEquals(2, client.getKVClient().put(KEY, KEY).get().getHeader().getRevision());
            }
        }

        @AfterAll
        static void theServersAreClosed() {
            for (String used : USED) assertThrows(IOException.class, () -> page(used + "/health"));
        }
    }

    @Nested
    class ForAClass {
        private static EmbeddedServer shared;

        @BeforeAll
        static void ask(EmbeddedServer server) {
            shared = server;
        }

        @RepeatedTest(2)
        void theServerIsShared(EmbeddedServer server) throws IOException {
            assertSame(shared, server);
            assertTrue(page(server.endpoint() + "/health").contains("\"true\""));
        }
    }
}
