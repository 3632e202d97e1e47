package io.quorate.transport.hazelcast;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.hazelcast.nio.serialization.HazelcastSerializationException;

import io.quorate.spi.plugin.Settings;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.io.Serializable;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Tests connections over topics, and the restrictions on the embedded Hazelcast member. */
@Timeout(60)
class TopicNetworkTest {
    private final BlockingQueue<Socket> acceptedSockets = new LinkedBlockingQueue<>();
    private TopicNetwork client;
    private TopicNetwork server;

    @BeforeEach
    void open() {
        client = new TopicNetwork(SharedHazelcastCluster.FIRST, () -> {});
        server = new TopicNetwork(SharedHazelcastCluster.SECOND, () -> {});
        server.listen(List.of("10.9.9.9:2380"), acceptedSockets::add);
    }

    @AfterEach
    void close() {
        client.close();
        server.close();
    }

    private Socket connect() throws IOException {
        Socket socket = new TopicSocket(client);
        socket.connect(InetSocketAddress.createUnresolved("10.9.9.9", 2380), 50_000);
        return socket;
    }

    /** Without flow control, the topic would buffer everything in the reader's memory. */
    @Test
    void writerBlocksWhenWindowIsFull() throws Exception {
        Socket writer = connect();
        Socket reader = acceptedSockets.take();
        byte[] bytes = new byte[3 * TopicSocket.WINDOW_BYTES];
        new Random(1).nextBytes(bytes);
        AtomicInteger writtenBytes = new AtomicInteger();
        CompletableFuture<Void> writeDone = new CompletableFuture<>();
        Thread writerThread =
                Thread.ofPlatform()
                        .start(() -> {
                            try {
                                for (int position = 0;
                                        position < bytes.length;
                                        position += 1 << 16) {
                                    writer.getOutputStream().write(bytes, position, 1 << 16);
                                    writtenBytes.addAndGet(1 << 16);
                                }
                                writer.close();
                                writeDone.complete(null);
                            } catch (IOException e) {
                                writeDone.completeExceptionally(e);
                            }
                        });
        var blocked = Set.of(Thread.State.WAITING, Thread.State.TIMED_WAITING);
        Wait.until(() -> blocked.contains(writerThread.getState()));
        assertTrue(writtenBytes.get() <= TopicSocket.WINDOW_BYTES, "written: " + writtenBytes);
        assertArrayEquals(bytes, reader.getInputStream().readNBytes(bytes.length));
        assertEquals(-1, reader.getInputStream().read());
        writeDone.join();
        assertThrows(SocketException.class, () -> reader.getOutputStream().write(1));
    }

    @Test
    void closeUnblocksWriter() throws Exception {
        Socket writer = connect();
        acceptedSockets.take();
        CompletableFuture<Void> aborted = new CompletableFuture<>();
        Thread thread =
                Thread.ofPlatform()
                        .start(() -> {
                            try {
                                while (true) writer.getOutputStream().write(new byte[1 << 20]);
                            } catch (IOException e) {
                                aborted.complete(null);
                            }
                        });
        // The writer waits for credit, because nobody reads.
        Wait.until(() -> {
            assertTrue(thread.isAlive(), "the write failed before it blocked");
            return Stream.of(thread.getStackTrace())
                    .anyMatch(frame -> frame.getMethodName().equals("awaitStateChange"));
        });
        writer.close();
        aborted.join();
    }

    @Test
    void listensOnlyOnConfiguredAddresses() throws IOException {
        Path procNetDirectory = Path.of("/proc/self/net");
        assumeTrue(Files.isDirectory(procNetDirectory));
        connect().close();
        Set<String> expected =
                SharedHazelcastCluster.PORTS.stream()
                        .map("tcp %04X"::formatted)
                        .collect(Collectors.toCollection(TreeSet::new));
        assertEquals(expected, listeningSockets(procNetDirectory));
    }

    /**
     * Returns the listening sockets of this process as {@code tcp PORT} or {@code udp PORT}, with
     * hexadecimal ports.
     */
    private static Set<String> listeningSockets(Path procNetDirectory) throws IOException {
        Set<String> socketInodes = new TreeSet<>();
        try (Stream<Path> files = Files.list(Path.of("/proc/self/fd"))) {
            for (Path file : files.toList()) {
                try {
                    String target = Files.readSymbolicLink(file).toString();
                    if (target.startsWith("socket:")) {
                        socketInodes.add(target.replaceAll("\\D", ""));
                    }
                } catch (NoSuchFileException e) {
                    // The descriptor was closed after the listing.
                }
            }
        }
        Set<String> listeningSockets = new TreeSet<>();
        for (String table : List.of("tcp", "tcp6", "udp", "udp6")) {
            for (String line : Files.readAllLines(procNetDirectory.resolve(table))) {
                String[] fields = line.strip().split("\\s+");
                boolean listens = table.startsWith("udp") || fields[3].equals("0A");
                if (!listens || !socketInodes.contains(fields[9])) continue;
                listeningSockets.add(table.substring(0, 3) + " " + fields[1].replaceAll(".*:", ""));
            }
        }
        return listeningSockets;
    }

    record Payload(int value) implements Serializable {}

    @Test
    void rejectsJavaDeserialization() throws Exception {
        BlockingQueue<Exception> failures = new LinkedBlockingQueue<>();
        SharedHazelcastCluster.SECOND
                .<Payload>getTopic("payloads")
                .addMessageListener(message -> {
                    try {
                        message.getMessageObject();
                        failures.add(new Exception("the object was deserialized"));
                    } catch (HazelcastSerializationException e) {
                        failures.add(e);
                    }
                });
        SharedHazelcastCluster.FIRST.<Payload>getTopic("payloads").publish(new Payload(1));
        assertInstanceOf(HazelcastSerializationException.class, failures.take());
    }

    /** Lite members have no partitions, so no map data can be stored. */
    @Test
    void allMembersAreLiteMembers() {
        assertTrue(
                SharedHazelcastCluster.FIRST.getCluster().getMembers().stream()
                        .allMatch(m -> m.isLiteMember()));
        assertEquals(2, SharedHazelcastCluster.FIRST.getCluster().getMembers().size());
    }

    @Test
    void reportsMissingAndInvalidAddresses() {
        for (Map<String, String> settings :
                List.of(
                        Map.<String, String>of(),
                        Map.of("listen", "10.0.0.1:5701"),
                        Map.of("listen", "10.0.0.1", "members", "10.0.0.1:5701"),
                        Map.of("listen", "10.0.0.1:5701", "members", "10.0.0.1:5701,b"))) {
            IllegalArgumentException exception =
                    assertThrows(
                            IllegalArgumentException.class,
                            () -> HazelcastSettings.of(new Settings("transport", settings)));
            assertTrue(
                    exception.getMessage().contains("hazelcast.members"), exception.getMessage());
            assertTrue(exception.getMessage().contains("10.0.0.1:5701"), exception.getMessage());
        }
    }
}
