package io.quorate.embedded.junit;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.FencedLock;
import io.quorate.api.client.LockLostException;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.embedded.ClientLink;
import io.quorate.embedded.EmbeddedCluster;
import io.quorate.embedded.EmbeddedOptions;
import io.quorate.embedded.EmbeddedServer;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;

@Tag("ci")
@ExtendWith(EmbeddedExtension.class)
class FaultsIT {
    private static ClientConfig.Builder config(List<String> endpoints) {
        return ClientConfig.builder()
                .endpoints(endpoints)
                .connectTimeout(Duration.ofMinutes(1))
                .sessionTtl(Duration.ofHours(1));
    }

    @Test
    void expiryEndsOnlyTheSessionOfTheHolder(@TempDir Path directory) throws Exception {
        Path password = Files.writeString(directory.resolve("root"), "secret\n");
        try (var server =
                        EmbeddedServer.inMemory(
                                EmbeddedOptions.DEFAULT.with("root-password-file", password));
                Client client =
                        Client.connect(
                                config(List.of(server.endpoint()))
                                        .credentials("root", "secret")
                                        .build());
                Client other = Client.connect(client.config())) {
            FencedLock bystander = other.lock("a/nested");
            FencedLock lock = client.lock("a");
            var lost = new CountDownLatch(1);
            client.lock("b").onLoss(lost::countDown);

            server.expireSessionOf("a");

            assertThrows(LockLostException.class, lock.txn().put("key", "")::commit);
            lost.await();
            bystander.close();
            assertThrows(IllegalArgumentException.class, () -> server.expireSessionOf("a"));
        }
    }

    @Test
    void linkCutsOffOnlyItsClientsAndSurvivesTheLeader(EmbeddedCluster cluster) {
        ClientLink link = cluster.newLink();
        try (Client linked =
                        Client.connect(
                                config(link.endpoints())
                                        .retryTimeout(Duration.ofMinutes(1))
                                        .build());
                Client impatient =
                        Client.connect(
                                config(link.endpoints()).retryTimeout(Duration.ZERO).build());
                Client direct = Client.connect(config(cluster.endpoints()).build())) {
            impatient.kv().get("key");

            link.cutOff();
            // More calls than the client had connections.
            for (int i = 0; i < 10; i++) {
                assertThrows(RequestFailedException.class, () -> impatient.kv().get("key"));
            }
            direct.kv().put("key", "value");

            link.reconnect();
            int stopped = cluster.stopLeader();
            assertNotEquals(stopped, cluster.leader());
            assertTrue(linked.kv().get("key").isPresent());
        }
    }
}
