package io.quorate.spi.transport.tck;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.tck.TestPeer.ReceivedPayload;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits for deliveries, callbacks and failures, and fails the test if they do not occur. */
final class TransportAssertions {
    static final long TIMEOUT_SECONDS = 30;

    private TransportAssertions() {}

    /** Resends a message until it arrives. A transport may lose some messages, but not all. */
    static ReceivedPayload sendUntilDelivered(TestPeer from, TestPeer to, byte[] message)
            throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        while (System.nanoTime() - deadline < 0) {
            long pollMillis = message.length > 1 << 20 ? 2000 : 200;
            if (from.transport.connectedSince(to.id).isEmpty()) pollMillis /= 20;
            from.transport.send(to.id, message);
            for (ReceivedPayload received = to.messages.poll(pollMillis, TimeUnit.MILLISECONDS);
                    received != null;
                    received = to.messages.poll()) {
                if (Arrays.equals(message, received.body())) return received;
            }
        }
        throw new AssertionError("the message did not arrive; rejections: " + from.rejections);
    }

    /** Waits until new messages have arrived in both directions. */
    static void exchangeMessages(TestPeer a, TestPeer b) throws InterruptedException {
        byte[] message = encode(System.nanoTime());
        sendUntilDelivered(a, b, message);
        sendUntilDelivered(b, a, message);
    }

    /**
     * Sends messages until one is reported as dropped. A failed dial alone need not be reported.
     */
    static void awaitUnreachable(TestPeer from, long to) {
        awaitTrue(
                () -> {
                    from.transport.send(to, encode(0));
                    return from.unreachableIds.remove(to);
                },
                "dropped messages must be reported with onUnreachable");
    }

    /** Asserts that neither a snapshot nor a message arrives. */
    static void assertCannotReach(TestPeer from, TestPeer to) {
        var snapshot =
                from.transport.sendSnapshot(
                        to.id, new byte[0], new TestSnapshotBody(out -> out.write(1)));
        awaitTrue(snapshot::isDone, "the snapshot must fail");
        byte[] message = encode(System.nanoTime());
        for (int i = 0; i < 10; i++) {
            from.transport.send(to.id, message);
            observeFor(10);
        }
        assertTrue(
                to.snapshots.isEmpty()
                        && to.messages.stream()
                                .noneMatch(next -> Arrays.equals(message, next.body())),
                "data arrived on a connection that must be rejected");
        assertSnapshotFails(snapshot);
    }

    /** Leaves time for a forbidden event. A slow host can hide the event, but cannot cause it. */
    static void observeFor(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    static <T> T awaitNext(BlockingQueue<T> queue) throws InterruptedException {
        T next = queue.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertNotNull(next, "timed out waiting for a callback");
        return next;
    }

    /** Waits for state that a transport may update after it has delivered a message. */
    static void awaitTrue(BooleanSupplier condition, String message) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - deadline < 0, message);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    static TransportException assertSnapshotFails(CompletableFuture<Void> sendFuture) {
        ExecutionException thrown =
                assertThrows(
                        ExecutionException.class,
                        () -> sendFuture.get(TIMEOUT_SECONDS, TimeUnit.SECONDS));
        return assertInstanceOf(TransportException.class, thrown.getCause());
    }

    static void assertMessageContains(Throwable error, String expectedMessagePart) {
        String message = error.getMessage();
        assertTrue(message != null && message.contains(expectedMessagePart), message);
    }

    static void await(CountDownLatch latch) {
        try {
            assertTrue(latch.await(TIMEOUT_SECONDS, TimeUnit.SECONDS));
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Returns a message that consists of a number. */
    static byte[] encode(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }
}
