package io.quorate.spi.transport.tck;

import static io.quorate.spi.transport.tck.TestNetwork.randomBytes;
import static io.quorate.spi.transport.tck.TransportAssertions.TIMEOUT_SECONDS;
import static io.quorate.spi.transport.tck.TransportAssertions.assertMessageContains;
import static io.quorate.spi.transport.tck.TransportAssertions.assertSnapshotFails;
import static io.quorate.spi.transport.tck.TransportAssertions.await;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitNext;
import static io.quorate.spi.transport.tck.TransportAssertions.awaitTrue;
import static io.quorate.spi.transport.tck.TransportAssertions.encode;
import static io.quorate.spi.transport.tck.TransportAssertions.observeFor;
import static io.quorate.spi.transport.tck.TransportAssertions.sendUntilDelivered;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.transport.tck.TestPeer.Options;
import io.quorate.spi.transport.tck.TestPeer.ReceivedPayload;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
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
        body.assertReleased();
    }

    @Test
    default void snapshotIsWrittenOnAPlatformThread(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        a.transport.putPeer(b.asPeer());
        CompletableFuture<Thread> writer = new CompletableFuture<>();
        var body = new TestSnapshotBody(out -> writer.complete(Thread.currentThread()));
        a.transport.sendSnapshot(2, new byte[0], body).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertNotEquals(Thread.currentThread(), writer.join(), "sendSnapshot must not block");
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
        assertSnapshotFails(a.transport.sendSnapshot(2, new byte[0], body));
        awaitNext(b.snapshotFailures);
        assertTrue(b.snapshots.isEmpty());
        body.assertReleased();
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
        assertMessageContains(
                assertSnapshotFails(a.transport.sendSnapshot(2, new byte[0], body)),
                "no space left");
        body.assertReleased();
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
        assertSnapshotFails(a.transport.sendSnapshot(2, new byte[0], body));
        body.assertReleased();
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
        assertSnapshotFails(a.transport.sendSnapshot(2, new byte[0], body));
        body.assertReleased();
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
        assertSnapshotFails(a.transport.sendSnapshot(0x99, new byte[0], body));
        body.assertReleased();
    }

    @Test
    default void snapshotFailsWhenBodyThrowsUncheckedException(TestNetwork network)
            throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        a.transport.putPeer(b.asPeer());
        var body =
                new TestSnapshotBody(out -> {
                    out.write(randomBytes(100_000));
                    throw new IllegalStateException("the store is closed");
                });
        assertSnapshotFails(a.transport.sendSnapshot(2, new byte[0], body));
        body.assertReleased();
        assertTrue(b.snapshots.isEmpty(), "a truncated snapshot must not be accepted");
    }

    @Test
    default void snapshotFailsWhenReceiverRejectsItAfterReading(TestNetwork network)
            throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        b.setSnapshotReader(in -> {
            in.transferTo(OutputStream.nullOutputStream());
            throw new IOException("wrong hash");
        });
        a.transport.putPeer(b.asPeer());
        var body = new TestSnapshotBody(out -> out.write(1));
        assertSnapshotFails(a.transport.sendSnapshot(2, new byte[0], body));
        body.assertReleased();
    }

    /** The connection ends between two writes, where it is easily taken for the end of the body. */
    @Test
    default void disconnectIsNotEndOfSnapshot(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        FaultyLink link = network.connectThroughLink(a, b);
        CountDownLatch receiving = network.newLatch();
        CountDownLatch finish = network.newLatch();
        b.setSnapshotReader(in -> {
            receiving.countDown();
            return in.readAllBytes();
        });
        var body =
                new TestSnapshotBody(out -> {
                    out.write(randomBytes(4 << 20));
                    out.flush();
                    await(finish);
                    out.write(1);
                });
        var transfer = a.transport.sendSnapshot(2, new byte[0], body);
        await(receiving);
        observeFor(100);
        link.down();
        awaitTrue(
                () -> !b.snapshotFailures.isEmpty() || !b.snapshots.isEmpty(),
                "the read must fail");
        finish.countDown();
        assertTrue(b.snapshots.isEmpty(), "a truncated snapshot must not be accepted");
        assertSnapshotFails(transfer);
    }

    @Test
    default void corruptedSnapshotIsNeverAccepted(TestNetwork network) throws Exception {
        assumeTrue(network.plugin.hasChecksums());
        TestPeer a = network.openPeer(1);
        TestPeer b = network.openPeer(2);
        FaultyLink link = network.connectThroughLink(a, b);
        byte[] header = randomBytes(2_000);
        byte[] content = randomBytes(300_000);
        for (int offset : new int[] {1_500, 100_000, 300_000}) {
            link.flipBitAfter(offset);
            var transfer =
                    a.transport.sendSnapshot(
                            2, header.clone(), new TestSnapshotBody(out -> out.write(content)));
            awaitTrue(transfer::isDone, "the transfer must end");
        }
        for (ReceivedPayload snapshot : b.snapshots) {
            assertArrayEquals(header, snapshot.header(), "a corrupt header was accepted");
            assertArrayEquals(content, snapshot.body(), "a corrupt snapshot was accepted");
        }
    }

    @Test
    default void snapshotArrivesIntactAlthoughBodyReusesBuffer(TestNetwork network)
            throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        a.transport.putPeer(b.asPeer());
        var expected = new ByteArrayOutputStream();
        var body =
                new TestSnapshotBody(out -> {
                    byte[] buffer = new byte[100_000];
                    var random = new Random(1);
                    for (int i = 0; i < 20; i++) {
                        random.nextBytes(buffer);
                        for (OutputStream target : List.of(expected, out)) {
                            target.write(0xff);
                            target.write(buffer, i, i * 5_000);
                            target.write(buffer);
                        }
                    }
                });
        b.setSnapshotReader(in -> {
            if (in.read() != 0xff) throw new IOException("read() must return an unsigned byte");
            return in.readAllBytes();
        });
        a.transport.sendSnapshot(2, new byte[0], body).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertArrayEquals(
                Arrays.copyOfRange(expected.toByteArray(), 1, expected.size()),
                awaitNext(b.snapshots).body());
    }

    @Test
    default void closeFailsSnapshotInProgress(TestNetwork network) throws Exception {
        TestPeer a = network.openPatientPeer(Options.of(1));
        TestPeer b = network.openPatientPeer(Options.of(2));
        a.transport.putPeer(b.asPeer());
        CountDownLatch receiving = network.newLatch();
        b.setSnapshotReader(in -> {
            receiving.countDown();
            return encode(in.transferTo(OutputStream.nullOutputStream()));
        });
        CountDownLatch testEnded = network.newLatch();
        var body =
                new TestSnapshotBody(out -> {
                    while (testEnded.getCount() > 0) out.write(randomBytes(64 << 10));
                });
        var transfer = a.transport.sendSnapshot(2, new byte[0], body);
        await(receiving);
        a.close();
        assertSnapshotFails(transfer);
        body.assertReleased();
    }
}
