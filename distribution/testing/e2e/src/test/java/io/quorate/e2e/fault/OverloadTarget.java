package io.quorate.e2e.fault;

import com.google.protobuf.Message;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.testing.Certificates;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/** The connections to the member that receives an {@link OverloadWorkload}. Thread-safe. */
final class OverloadTarget implements AutoCloseable {
    private static final String HOST = "127.0.0.1";
    private static final int SHARED_CONNECTIONS = 8;
    private static final int TIMEOUT_MILLIS = 30_000;

    private final int port;
    private final Optional<SSLSocketFactory> tls;
    private final List<EtcdClient> clients = new ArrayList<>();

    /** Connects to a member, with TLS if its certificate authority is given. */
    OverloadTarget(Member member, Optional<Certificates> authority) throws Exception {
        port = member.clientPort();
        tls =
                authority.isPresent()
                        ? Optional.of(authority.get().clientSslContext().getSocketFactory())
                        : Optional.empty();
        for (int i = 0; i < SHARED_CONNECTIONS; i++) {
            clients.add(
                    authority.isPresent()
                            ? new EtcdClient(member, authority.get().caFile())
                            : new EtcdClient(member));
        }
    }

    boolean usesTls() {
        return tls.isPresent();
    }

    /** Returns one of the shared connections. Consecutive indexes get different ones. */
    Channel channel(int index) {
        return clients.get(index % clients.size()).channel;
    }

    /** Sends a request on a new connection. */
    DiscardingCall startCall(MethodDescriptor<?, ?> method, Message request) throws IOException {
        var socket = new Socket();
        try {
            socket.connect(new InetSocketAddress(HOST, port), TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.setTcpNoDelay(true);
            return new DiscardingCall(usesTls() ? negotiateHttp2(socket) : socket, method, request);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private Socket negotiateHttp2(Socket socket) throws IOException {
        var secured = (SSLSocket) tls.orElseThrow().createSocket(socket, HOST, port, true);
        SSLParameters parameters = secured.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        secured.setSSLParameters(parameters);
        secured.startHandshake();
        return secured;
    }

    /** Returns an HTTP/1.1 request that has not been sent. */
    HttpURLConnection newHttpRequest(String path) throws IOException {
        URI uri = URI.create((usesTls() ? "https://" : "http://") + HOST + ":" + port + path);
        var connection = (HttpURLConnection) uri.toURL().openConnection();
        if (connection instanceof HttpsURLConnection https) {
            https.setSSLSocketFactory(tls.orElseThrow());
        }
        connection.setReadTimeout(TIMEOUT_MILLIS);
        return connection;
    }

    @Override
    public void close() {
        clients.forEach(EtcdClient::close);
    }
}
