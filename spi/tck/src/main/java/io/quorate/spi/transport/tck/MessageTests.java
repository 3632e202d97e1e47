package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TestNetwork.randomBytes;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitNext;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitTrue;
import static io.quorate.spi.transport.tck.TransportAssertions.encode;
import static io.quorate.spi.transport.tck.TransportAssertions.sendUntilDelivered;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.transport.tck.TestPeer.Options;
import io.quorate.spi.transport.tck.TestPeer.ReceivedPayload;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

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
    default void batchedMessagesToStalledTlsPeerAreNeverTruncated(
            TestNetwork network, @TempDir Path directory) throws Exception {
        assumeTrue(network.plugin.supportsTls());
        TestKeyPair keyPair = TestKeyPair.generate(directory, "all");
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
        assumeTrue(network.plugin.usesTcp() && network.plugin.hasChecksums());
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        FaultyLink link = network.openLink(b);
        a.transport.putPeer(b.asPeerAt(link.address()));
        byte[] message = randomBytes(100_000);
        sendUntilDelivered(a, b, message);
        link.setCorrupting(true);
        do {
            a.transport.send(2, message);
        } while (a.unreachableIds.poll(20, TimeUnit.MILLISECONDS) == null);
        link.setCorrupting(false);
        sendUntilDelivered(a, b, message);
        for (ReceivedPayload received : b.messages) assertArrayEquals(message, received.body());
    }

    private static void drainReceivedNumbers(TestPeer peer, Set<Long> receivedNumbers) {
        for (ReceivedPayload received = peer.messages.poll();
                received != null;
                received = peer.messages.poll()) {
            receivedNumbers.add(ByteBuffer.wrap(received.body()).getLong());
        }
    }
}
