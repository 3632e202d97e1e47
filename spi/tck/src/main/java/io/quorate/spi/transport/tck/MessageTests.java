package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TestNetwork.randomBytes;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitNext;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitTrue;
import static io.quorate.spi.transport.tck.TransportAssertions.encode;
import static io.quorate.spi.transport.tck.TransportAssertions.observeFor;
import static io.quorate.spi.transport.tck.TransportAssertions.sendUntilDelivered;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.transport.tck.TestPeer.Options;
import io.quorate.spi.transport.tck.TestPeer.ReceivedPayload;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Tests the delivery of messages, and the bounds of their queues. */
@ExtendWith(TestNetwork.Resolver.class)
interface MessageTests {
    @Test
    default void messagesOfAllSizesArriveIntact(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        a.transport.putPeer(b.asPeer());
        for (int size : new int[] {0, 1, 100, 65_535, 65_536, 1 << 20, 8 << 20}) {
            byte[] message = randomBytes(size);
            ReceivedPayload received = sendUntilDelivered(a, b, message);
            assertEquals(1, received.from());
            assertArrayEquals(message, received.body());
        }
        awaitTrue(() -> a.sentBytes.get() >= 8 << 20, "sent bytes must be counted");
        awaitTrue(() -> b.receivedBytes.get() >= 8 << 20, "received bytes must be counted");
    }

    @Test
    default void messagesFlowInBothDirections(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        a.transport.putPeer(b.asPeer());
        b.transport.putPeer(a.asPeer());
        sendUntilDelivered(a, b, new byte[] {1});
        sendUntilDelivered(b, a, new byte[] {2});
        awaitTrue(() -> a.transport.connectedSince(2).isPresent(), "a must be connected");
        awaitTrue(() -> b.transport.connectedSince(1).isPresent(), "b must be connected");
    }

    @Test
    default void onlySentMessagesAreDelivered(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        a.transport.putPeer(b.asPeer());
        sendUntilDelivered(a, b, encode(-1));
        Set<Long> receivedNumbers = new HashSet<>();
        for (long i = 0; i < 20_000; i++) {
            a.transport.send(2, encode(i));
            // Drains periodically. The final message is resent below, because any single message
            // may be lost.
            if (i % 1000 == 0) drainReceivedNumbers(b, receivedNumbers);
        }
        while (!receivedNumbers.contains(20_000L)) {
            a.transport.send(2, encode(20_000));
            ReceivedPayload next = b.messages.poll(10, TimeUnit.MILLISECONDS);
            if (next != null) receivedNumbers.add(ByteBuffer.wrap(next.body()).getLong());
            drainReceivedNumbers(b, receivedNumbers);
        }
        receivedNumbers.remove(-1L);
        assertTrue(
                receivedNumbers.stream().allMatch(n -> n >= 0 && n <= 20_000),
                "received a message that was never sent");
    }

    @Test
    default void sendToUnknownPeerIsIgnored(TestNetwork network) {
        TestPeer a = network.openPeer(1);
        a.transport.send(99, new byte[10]);
        a.transport.sendAll(99, List.of(new byte[10]));
        a.transport.removePeer(99);
        assertTrue(a.transport.connectedSince(99).isEmpty());
    }

    @Test
    default void stalledPeerIsIsolatedAndItsQueueIsBounded(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(Options.of(1), network.plugin.smallQueueSettings());
        TestPeer stalledPeer = network.openPeer(2);
        TestPeer healthyPeer = network.openPeer(3);
        FaultyLink link = network.openLink(stalledPeer);
        a.transport.putPeer(stalledPeer.asPeerAt(link.address()));
        a.transport.putPeer(healthyPeer.asPeer());
        sendUntilDelivered(a, stalledPeer, encode(1));
        sendUntilDelivered(a, healthyPeer, encode(1));
        link.stall();
        // Sends 16 GiB in total, as one shared array so that the heap is not exhausted. An
        // unbounded queue would hold all one million messages.
        byte[] message = new byte[16 << 10];
        for (int i = 0; i < 1_000_000; i++) a.transport.send(2, message);
        assertEquals(2, awaitNext(a.unreachableIds));
        assertTrue(
                a.sendFailures.get() > 900_000,
                "the send queue is not bounded; dropped messages: " + a.sendFailures.get());
        sendUntilDelivered(a, healthyPeer, encode(2));
        link.resume();
        sendUntilDelivered(a, stalledPeer, encode(7));
    }

    @Test
    default void batchedMessagesToStalledPeerAreNeverTruncated(TestNetwork network)
            throws Exception {
        assertBatchesToStalledPeerAreNotTruncated(network, Options.of(1), Options.of(2));
    }

    @Test
    default void batchedMessagesToStalledTlsPeerAreNeverTruncated(TestNetwork network)
            throws Exception {
        assumeTrue(network.plugin.supportsTls());
        TestKeyPair keyPair = TestKeyPair.named("all");
        assertBatchesToStalledPeerAreNotTruncated(
                network,
                Options.of(1).with(keyPair.createTlsConfig(true, keyPair)),
                Options.of(2).with(keyPair.createTlsConfig(true, keyPair)));
    }

    private static void assertBatchesToStalledPeerAreNotTruncated(
            TestNetwork network, Options senderOptions, Options receiverOptions) throws Exception {
        TestPeer a = network.openPeer(senderOptions, network.plugin.smallQueueSettings());
        TestPeer b = network.openPeer(receiverOptions, network.plugin.smallQueueSettings());
        FaultyLink link = network.openLink(b);
        a.transport.putPeer(b.asPeerAt(link.address()));
        byte[] message = randomBytes(5_001);
        sendUntilDelivered(a, b, message);
        link.stall();
        // Overfills the socket buffers, so that a write stalls in the middle of a message.
        while (a.sendFailures.get() == 0) a.transport.sendAll(2, List.of(message, message));
        link.resume();
        while (true) {
            a.transport.sendAll(2, List.of(encode(1)));
            ReceivedPayload next = b.messages.poll(10, TimeUnit.MILLISECONDS);
            if (next == null) continue;
            if (next.body().length == Long.BYTES) break;
            assertArrayEquals(message, next.body());
        }
    }

    @Test
    default void corruptedMessagesAreNeverDelivered(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.hasChecksums());
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        FaultyLink link = network.connectThroughLink(a, b);
        Set<ByteBuffer> sent = new HashSet<>(Set.of(ByteBuffer.wrap(encode(0))));
        Set<ByteBuffer> delivered = ConcurrentHashMap.newKeySet();
        b.messageObserver = message -> delivered.add(ByteBuffer.wrap(message));
        // One bit at a time, because a damaged frame header would hide a missing checksum.
        for (int size : new int[] {200, 5_000, 300_000}) {
            for (int offset : new int[] {size / 5, size / 2, size - 1}) {
                byte[] message = randomBytes(size);
                sent.add(ByteBuffer.wrap(message));
                sent.add(ByteBuffer.wrap(encode(offset)));
                link.flipBitAfter(offset);
                awaitTrue(
                        () -> {
                            a.transport.send(2, message.clone());
                            observeFor(10);
                            return link.hasFlippedBit();
                        },
                        "the messages must pass the link");
                sendUntilDelivered(a, b, encode(offset));
                assertTrue(sent.containsAll(delivered), "a corrupt message was delivered");
            }
        }
    }

    @Test
    default void concurrentMessagesArriveIntactAndAtMostOnce(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        Runnable disconnect = () -> b.transport.removePeer(1);
        if (network.plugin.usesTcp()) {
            disconnect = network.connectThroughLink(a, b)::dropConnections;
        } else {
            a.transport.putPeer(b.asPeer());
        }
        List<byte[]> delivered = new CopyOnWriteArrayList<>();
        b.messageObserver =
                message -> {
                    if (message.length != Long.BYTES) delivered.add(message);
                };
        // The size of a message is unique, and determines its content.
        var nextSize = new AtomicInteger(100);
        Runnable sender =
                () -> {
                    for (int i = 0; i < 200; i++) {
                        a.transport.send(2, randomBytes(nextSize.getAndIncrement()));
                    }
                };
        for (int round = 1; round <= 3; round++) {
            sendUntilDelivered(a, b, encode(round));
            List<CompletableFuture<Void>> senders = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                senders.add(
                        CompletableFuture.runAsync(sender, Thread.ofPlatform().daemon()::start));
            }
            senders.forEach(CompletableFuture::join);
            if (round > 1) disconnect.run();
        }
        sendUntilDelivered(a, b, encode(4));
        assertFalse(delivered.isEmpty(), "no message arrived");
        Set<Integer> sizes = new HashSet<>();
        for (byte[] message : delivered) {
            assertArrayEquals(randomBytes(message.length), message, "a message was modified");
            assertTrue(sizes.add(message.length), "a message was delivered twice");
        }
    }

    @Test
    default void wholeBatchArrivesAlthoughCallerReusesList(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        a.transport.putPeer(b.asPeer());
        awaitTrue(
                () -> {
                    List<byte[]> batch = new ArrayList<>(List.of(encode(1), encode(2), encode(3)));
                    a.transport.sendAll(2, batch);
                    assertEquals(3, batch.size(), "the list belongs to the caller");
                    batch.replaceAll(message -> encode(-1));
                    // Also fails if the transport reuses the array of a delivered message.
                    Set<Long> numbers = new HashSet<>();
                    b.messages.forEach(next -> numbers.add(ByteBuffer.wrap(next.body()).getLong()));
                    assertFalse(numbers.contains(-1L), "the list belongs to the caller");
                    observeFor(10);
                    return numbers.size() == 3;
                },
                "each message of a batch must arrive");
    }

    private static void drainReceivedNumbers(TestPeer peer, Set<Long> receivedNumbers) {
        for (ReceivedPayload received = peer.messages.poll();
                received != null;
                received = peer.messages.poll()) {
            receivedNumbers.add(ByteBuffer.wrap(received.body()).getLong());
        }
    }
}
