package io.quorate.benchmarks.coordination;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.server.embedded.ZooKeeperServerEmbedded;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;

/** A ZooKeeper server with the timeouts of its sample configuration, and a Curator client. */
final class EmbeddedZooKeeper implements Coordinator {
    private final CuratorFramework client;

    /** The ports are those of the quorum, of the election and of the clients, for each server. */
    EmbeddedZooKeeper(int index, Path directory, int[] ports) throws Exception {
        Files.createDirectories(directory.resolve("data"));
        Files.writeString(directory.resolve("data/myid"), Integer.toString(index + 1));
        int count = ports.length / Instance.PORTS_EACH;
        int clientPort = ports[2 * count + index];
        Properties settings = new Properties();
        settings.setProperty("tickTime", "2000");
        settings.setProperty("initLimit", "10");
        settings.setProperty("syncLimit", "5");
        settings.setProperty("admin.enableServer", "false");
        settings.setProperty("clientPortAddress", "127.0.0.1");
        settings.setProperty("clientPort", Integer.toString(clientPort));
        for (int i = 0; i < count; i++) {
            settings.setProperty(
                    "server." + (i + 1), "127.0.0.1:" + ports[i] + ":" + ports[count + i]);
        }
        ZooKeeperServerEmbedded.builder()
                .baseDir(directory)
                .configuration(settings)
                .build()
                .start();
        client =
                CuratorFrameworkFactory.newClient("127.0.0.1:" + clientPort, new RetryForever(100));
        client.start();
        client.blockUntilConnected();
    }

    @Override
    public long logIndex() throws Exception {
        return client.setData().forPath("/").getMzxid();
    }

    @Override
    public Operation lock(String name) {
        var mutex = new InterProcessMutex(client, "/" + name);
        return () -> {
            mutex.acquire();
            mutex.release();
        };
    }

    @Override
    public Operation put(String key) throws Exception {
        client.create().orSetData().forPath("/" + key);
        return () -> client.setData().forPath("/" + key, VALUE.getBytes(StandardCharsets.UTF_8));
    }
}
