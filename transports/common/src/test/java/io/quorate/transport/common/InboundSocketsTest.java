package io.quorate.transport.common;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.transport.common.InboundSockets.Role;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

class InboundSocketsTest {
    private final InboundSockets sockets = new InboundSockets(4);

    @AfterEach
    void close() {
        sockets.close();
    }

    /** Connects, and retries if the thread of the evicted connection was slow to exit. */
    private Socket connect(Role role) {
        while (true) {
            var socket = new ObservableSocket();
            var serving = new CompletableFuture<Void>();
            sockets.serve(
                    socket,
                    onRole -> {
                        onRole.accept(role);
                        serving.complete(null);
                        socket.closed.join();
                    });
            CompletableFuture.anyOf(serving, socket.closed).join();
            if (serving.isDone()) return socket;
        }
    }

    private static List<Boolean> closedFlags(Socket... connections) {
        return Stream.of(connections).map(Socket::isClosed).toList();
    }

    @Test
    void floodOfHandshakesEvictsNeitherPeersNorHttpClients() {
        Socket peer = connect(Role.PEER);
        Socket http = connect(Role.HTTP_CLIENT);
        Socket first = connect(Role.HANDSHAKING);
        for (int i = 0; i < 10; i++) connect(Role.HANDSHAKING);
        assertEquals(List.of(false, false, true), closedFlags(peer, http, first));
    }

    @Test
    void floodOfHttpClientsEvictsNeitherPeersNorAHandshake() {
        Socket peer = connect(Role.PEER);
        Socket handshake = connect(Role.HANDSHAKING);
        Socket first = connect(Role.HTTP_CLIENT);
        for (int i = 0; i < 10; i++) connect(Role.HTTP_CLIENT);
        assertEquals(List.of(false, false, true), closedFlags(peer, handshake, first));
    }

    @Test
    void connectionIsRejectedWhenPeersFillTheLimit() {
        Socket peer = connect(Role.PEER);
        for (int i = 0; i < 3; i++) connect(Role.PEER);
        var extra = new ObservableSocket();
        sockets.serve(extra, onRole -> extra.closed.join());
        assertEquals(List.of(false, true), closedFlags(peer, extra));
    }

    private static final class ObservableSocket extends Socket {
        final CompletableFuture<Void> closed = new CompletableFuture<>();

        @Override
        public void close() throws IOException {
            super.close();
            closed.complete(null);
        }
    }
}
