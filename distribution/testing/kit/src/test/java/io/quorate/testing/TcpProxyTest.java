package io.quorate.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;

final class TcpProxyTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @AutoClose private final ServerSocket listener = new ServerSocket(0, 50, LOOPBACK);
    @AutoClose private final TcpProxy proxy = new TcpProxy(listener.getLocalPort());
    @AutoClose private final Socket client = new Socket(LOOPBACK, proxy.port());
    @AutoClose private final Socket server = listener.accept();

    TcpProxyTest() throws IOException {}

    @Test
    void delayedResponseArrivesLate() throws IOException {
        Duration delay = Duration.ofMillis(100);
        proxy.responses().delay(delay);
        long start = System.nanoTime();
        server.getOutputStream().write(1);
        assertEquals(1, client.getInputStream().read());
        assertTrue(System.nanoTime() - start >= delay.toNanos());
    }

    @Test
    void blockedResponseArrivesAfterHealingWhileRequestsPass() throws IOException {
        proxy.responses().block();
        server.getOutputStream().write(1);
        client.getOutputStream().write(2);
        assertEquals(2, server.getInputStream().read());
        assertNothingArrives();

        proxy.responses().heal();
        assertEquals(1, client.getInputStream().read());
    }

    @Test
    void blockedCloseArrivesAfterHealing() throws IOException {
        proxy.responses().block();
        server.close();
        assertNothingArrives();

        proxy.responses().heal();
        assertEquals(-1, client.getInputStream().read());
    }

    @Test
    void droppedResponseAndCloseNeverArrive() throws IOException {
        proxy.responses().drop();
        server.getOutputStream().write(1);
        server.close();
        assertNothingArrives();
    }

    private void assertNothingArrives() throws IOException {
        client.setSoTimeout(100);
        assertThrows(SocketTimeoutException.class, client.getInputStream()::read);
        client.setSoTimeout(0);
    }

    @Test
    void refusingKeepsOpenConnections() throws IOException {
        proxy.refuse();
        assertThrows(ConnectException.class, () -> new Socket(LOOPBACK, proxy.port()).close());
        client.getOutputStream().write(1);
        assertEquals(1, server.getInputStream().read());
    }
}
