package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TestNetwork.randomBytes;
import static io.quorate.spi.transport.tck.TransportAssertions.TIMEOUT_SECONDS;
import static io.quorate.spi.transport.tck.TransportAssertions.assertSnapshotFails;
import static io.quorate.spi.transport.tck.TransportAssertions.await;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitNext;
import static io.quorate.spi.transport.tck.TransportAssertions.encode;
import static io.quorate.spi.transport.tck.TransportAssertions.sendUntilDelivered;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.transport.tck.TestPeer.Options;
import io.quorate.spi.transport.tck.TestPeer.ReceivedPayload;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Tests the transfer of snapshots, and its failures. */
@ExtendWith(TestNetwork.Resolver.class)
interface SnapshotTests {
    @Test
    default void snapshotTransferDoesNotBlockMessages(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        a.transport.putPeer(b.asPeer());
        sendUntilDelivered(a, b, encode(1));
        CountDownLatch firstPartWritten = new CountDownLatch(1);
        CountDownLatch messageSeen = new CountDownLatch(1);
        byte[] part = randomBytes(8 << 20);
        TestSnapshotBody body =
                new TestSnapshotBody(out -> {
                    out.write(part);
                    firstPartWritten.countDown();
                    await(messageSeen);
                    for (byte value : Arrays.copyOf(part, 1000)) out.write(value);
                });
        CompletableFuture<Void> sendFuture = a.transport.sendSnapshot(2, encode(42), body);
        await(firstPartWritten);
        sendUntilDelivered(a, b, encode(2));
        messageSeen.countDown();
        sendFuture.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        ReceivedPayload snapshot = awaitNext(b.snapshots);
        assertEquals(1, snapshot.from());
        assertArrayEquals(encode(42), snapshot.header());
        assertEquals(part.length + 1000, snapshot.body().length);
        assertArrayEquals(part, Arrays.copyOf(snapshot.body(), part.length));
        assertTrue(body.closed.get(), "the body must be closed");
    }

    @Test
    default void snapshotIsWrittenOnAPlatformThread(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        a.transport.putPeer(b.asPeer());
        CompletableFuture<Thread> writer = new CompletableFuture<>();
        var body = new TestSnapshotBody(out -> writer.complete(Thread.currentThread()));
        a.transport.sendSnapshot(2, new byte[0], body).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertFalse(writer.join().isVirtual(), "a snapshot must not queue behind client requests");
    }

    @Test
    default void emptySnapshotArrives(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        a.transport.putPeer(b.asPeer());
        a.transport
                .sendSnapshot(2, new byte[0], new TestSnapshotBody(out -> {}))
                .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertEquals(0, awaitNext(b.snapshots).body().length);
    }

    @Test
    default void snapshotIsDiscardedWhenSenderFails(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        a.transport.putPeer(b.asPeer());
        TestSnapshotBody body =
                new TestSnapshotBody(out -> {
                    out.write(new byte[3 << 20]);
                    throw new IOException("the disk is broken");
                });
        assertSnapshotFails(a.transport.sendSnapshot(2, new byte[0], body), "the disk is broken");
        awaitNext(b.snapshotFailures);
        assertTrue(b.snapshots.isEmpty());
        assertTrue(body.closed.get());
    }

    @Test
    default void snapshotFailsWhenReceiverRejectsIt(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        b.setSnapshotReader(in -> {
            throw new IOException("no space left");
        });
        a.transport.putPeer(b.asPeer());
        TestSnapshotBody body = new TestSnapshotBody(out -> out.write(new byte[64 << 20]));
        assertSnapshotFails(a.transport.sendSnapshot(2, new byte[0], body), "no space left");
        assertTrue(body.closed.get());
    }

    @Test
    default void snapshotFailsWhenPeerDisconnects(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        FaultyLink link = network.openLink(b);
        a.transport.putPeer(b.asPeerAt(link.address()));
        TestSnapshotBody body =
                new TestSnapshotBody(out -> {
                    out.write(new byte[1 << 20]);
                    link.down();
                    while (true) out.write(new byte[1 << 20]);
                });
        assertSnapshotFails(a.transport.sendSnapshot(2, new byte[0], body), "");
        assertTrue(body.closed.get());
        assertTrue(b.snapshots.isEmpty(), "a truncated snapshot must not be accepted");
    }

    @Test
    default void snapshotFailsWhenPeerStalls(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        FaultyLink link = network.openLink(b);
        a.transport.putPeer(b.asPeerAt(link.address()));
        TestSnapshotBody body =
                new TestSnapshotBody(out -> {
                    out.write(new byte[1 << 20]);
                    link.stall();
                    while (true) out.write(new byte[1 << 20]);
                });
        assertSnapshotFails(a.transport.sendSnapshot(2, new byte[0], body), "");
        assertTrue(body.closed.get());
    }

    @Test
    default void senderWaitsForSlowSnapshotInstallation(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        CountDownLatch finishInstall = new CountDownLatch(1);
        b.setSnapshotReader(in -> {
            byte[] snapshotBytes = in.readAllBytes();
            await(finishInstall);
            return snapshotBytes;
        });
        a.transport.putPeer(b.asPeer());
        CompletableFuture<Void> sendFuture =
                a.transport.sendSnapshot(2, new byte[0], new TestSnapshotBody(out -> out.write(1)));
        // Longer than the idle timeout of the short-timeout settings.
        assertThrows(TimeoutException.class, () -> sendFuture.get(4, TimeUnit.SECONDS));
        finishInstall.countDown();
        sendFuture.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    default void snapshotToUnknownPeerFails(TestNetwork network) throws Exception {
        TestPeer a = network.openPeer(1);
        TestSnapshotBody body = new TestSnapshotBody(out -> out.write(1));
        assertSnapshotFails(a.transport.sendSnapshot(0x99, new byte[0], body), "99");
        assertTrue(body.closed.get());
    }
}
