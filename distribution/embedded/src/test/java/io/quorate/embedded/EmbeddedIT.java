package io.quorate.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Watch;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.WatchCreateRequest;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

@Timeout(180)
@Tag("ci")
class EmbeddedIT {
    private static Client connect(String endpoint) {
        Duration timeout = Duration.ofMinutes(1);
        return Client.connect(
                ClientConfig.builder()
                        .endpoints(endpoint)
                        .connectTimeout(timeout)
                        .callTimeout(timeout)
                        .build());
    }

    /** Puts a value, retrying if the request fails because of a leader election. */
    private static void putWithRetry(String endpoint, String value) {
        try (Client client = connect(endpoint)) {
            client.kv().put("key", value);
        } catch (StatusRuntimeException e) {
            if (!String.valueOf(e.getMessage()).startsWith("UNAVAILABLE: etcdserver:")) throw e;
            putWithRetry(endpoint, value);
        }
    }

    private static String get(String endpoint) {
        try (Client client = connect(endpoint)) {
            return client.kv().get("key").orElseThrow().getValue().toStringUtf8();
        }
    }

    @Test
    void concurrentServersAreIsolated() throws Exception {
        List<EmbeddedServer> servers = new ArrayList<>();
        try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
            Callable<EmbeddedServer> factory = EmbeddedServer::inMemory;
            for (var future : executor.invokeAll(Collections.nCopies(10, factory))) {
                servers.add(future.get());
            }

            for (EmbeddedServer server : servers) {
                putWithRetry(server.endpoint(), server.endpoint());
            }

            for (EmbeddedServer server : servers) {
                assertEquals(server.endpoint(), get(server.endpoint()));
            }
        } finally {
            servers.forEach(EmbeddedServer::close);
        }
    }

    @Test
    void onDiskDataSurvivesRestart(@TempDir Path directory) {
        try (var server = EmbeddedServer.onDisk(directory)) {
            putWithRetry(server.endpoint(), "before-restart");
        }
        try (var server = EmbeddedServer.onDisk(directory)) {
            assertEquals("before-restart", get(server.endpoint()));
        }
    }

    @Test
    void clusterSurvivesLeaderStopAndOldLeaderCatchesUp() {
        try (var cluster = EmbeddedCluster.of(3)) {
            int firstLeader = cluster.leader();
            cluster.stop(firstLeader);
            int secondLeader = cluster.leader();
            putWithRetry(cluster.endpoints().get(secondLeader), "after-failover");
            cluster.stop(secondLeader);
            assertThrows(IllegalStateException.class, cluster::leader);

            cluster.start(firstLeader);

            assertEquals("after-failover", get(cluster.endpoints().get(firstLeader)));
        }
    }

    @ParameterizedTest
    @CsvSource({"1, memory", "3, file"})
    void closeReleasesPortsFilesAndThreads(int size, String storage) throws Exception {
        // Libraries start some threads once per JVM; let them do so before taking the baseline.
        try (var warmUpServer = EmbeddedServer.inMemory()) {
            putAndWatch(warmUpServer.endpoint());
        }
        Set<Thread> threadsBefore = Thread.getAllStackTraces().keySet();
        DataRoot dataRoot = DataRoot.temporary();
        EmbeddedCluster cluster =
                EmbeddedCluster.bootstrap(size, storage, dataRoot, EmbeddedOptions.DEFAULT);
        cluster.endpoints().forEach(EmbeddedIT::putAndWatch);

        cluster.close();
        cluster.close();

        assertFalse(Files.exists(dataRoot.path()));
        for (String endpoint : cluster.endpoints()) {
            assertThrows(
                    ConnectException.class,
                    () -> new Socket(PortAllocator.HOST, URI.create(endpoint).getPort()));
        }
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            boolean isJdkThread = thread.getName().matches("ForkJoinPool.*|Keep-Alive.*");
            if (threadsBefore.contains(thread) || isJdkThread) continue;
            assertTrue(thread.join(Duration.ofSeconds(30)), thread + " is still running");
        }
    }

    private static void putAndWatch(String endpoint) {
        putWithRetry(endpoint, "value");
        try (Client client = connect(endpoint);
                Watch watch =
                        client.watch(
                                WatchCreateRequest.newBuilder()
                                        .setKey(ByteString.copyFromUtf8("key"))
                                        .setStartRevision(1)
                                        .build())) {
            watch.next().orElseThrow();
        }
    }

    @Test
    @EnabledIfSystemProperty(named = "embedded.benchmark", matches = "true")
    void benchmarkStartAndStop() throws Exception {
        measureStartAndStop("first server", 1, EmbeddedServer::inMemory);
        measureStartAndStop("server", 40, EmbeddedServer::inMemory);
        measureStartAndStop("cluster of three", 5, () -> EmbeddedCluster.of(3));
    }

    private static void measureStartAndStop(
            String label, int rounds, Supplier<AutoCloseable> factory) throws Exception {
        long initialHeapBytes = usedHeapBytesAfterGc();
        List<Long> startMillis = new ArrayList<>();
        List<Long> stopMillis = new ArrayList<>();
        for (int i = 0; i < rounds; i++) {
            long startNanos = System.nanoTime();
            AutoCloseable instance = factory.get();
            long readyNanos = System.nanoTime();
            instance.close();
            startMillis.add(TimeUnit.NANOSECONDS.toMillis(readyNanos - startNanos));
            stopMillis.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - readyNanos));
        }
        System.out.printf("%s, ms: start %s, stop %s%n", label, startMillis, stopMillis);
        System.out.printf(
                "%d KiB retained per instance%n",
                (usedHeapBytesAfterGc() - initialHeapBytes) / rounds >> 10);
    }

    private static long usedHeapBytesAfterGc() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }
}
