package io.quorate.transport.tcp;

import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportTls;
import io.quorate.transport.tcp.InterceptedTransport.Call;
import io.quorate.transport.tcp.InterceptedTransport.Interceptor;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;

/** Terminates inbound TLS with an {@link SSLEngine}, in front of one plaintext transport. */
final class EngineTerminator {
    private static final int BUFFER_BYTES = 64 << 10;

    private final String peerHost;
    private ServerSocket listener;

    EngineTerminator(String peerHost) {
        this.peerHost = peerHost;
    }

    Map<String, Interceptor> interceptors() {
        return Map.of(
                "secure",
                call -> false,
                "open",
                this::open,
                "addresses",
                call -> List.of(listener.getLocalSocketAddress()),
                "close",
                call -> {
                    listener.close();
                    return call.proceed();
                });
    }

    private Transport open(Call call) throws Exception {
        Transport transport = call.proceed();
        TransportTls tls = call.real(TransportEnv.class).tls().orElseThrow();
        InetSocketAddress target = transport.addresses().getFirst();
        listener = new ServerSocket(0, 0, target.getAddress());
        start(() -> {
            while (true) {
                Socket client = listener.accept();
                SSLEngine engine = tls.server().createSSLEngine(peerHost, client.getPort());
                engine.setUseClientMode(false);
                engine.setSSLParameters(tls.serverParameters());
                start(() -> relay(engine, client, target));
            }
        });
        return transport;
    }

    private static Void relay(SSLEngine engine, Socket client, InetSocketAddress target)
            throws IOException {
        try (client;
                var server = new Socket()) {
            ByteBuffer received = ByteBuffer.allocate(BUFFER_BYTES);
            ByteBuffer plain = ByteBuffer.allocate(BUFFER_BYTES);
            for (int next; (next = client.getInputStream().read()) >= 0; ) {
                engine.unwrap(received.put((byte) next).flip(), plain.clear());
                received.compact();
                for (Runnable task; (task = engine.getDelegatedTask()) != null; ) task.run();
                while (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
                    send(engine, client);
                }
                if (plain.position() == 0) continue;
                if (!server.isConnected()) {
                    server.connect(target);
                    start(() -> relayResponses(engine, server, client));
                }
                server.getOutputStream().write(plain.array(), 0, plain.position());
            }
            return null;
        }
    }

    private static Void relayResponses(SSLEngine engine, Socket server, Socket client)
            throws IOException {
        for (int next; (next = server.getInputStream().read()) >= 0; ) {
            send(engine, client, (byte) next);
        }
        return null;
    }

    private static synchronized void send(SSLEngine engine, Socket client, byte... plain)
            throws IOException {
        ByteBuffer encrypted = ByteBuffer.allocate(BUFFER_BYTES);
        engine.wrap(ByteBuffer.wrap(plain), encrypted);
        client.getOutputStream().write(encrypted.array(), 0, encrypted.position());
    }

    /** Runs a task until it fails, as it does when its socket is closed. */
    private static void start(Callable<Void> task) {
        Thread.ofVirtual().start(new FutureTask<>(task));
    }
}
