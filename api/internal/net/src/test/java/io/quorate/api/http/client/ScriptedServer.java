package io.quorate.api.http.client;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.ChannelSocket;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A server that runs a test's script on each connection and records the requests. */
final class ScriptedServer implements AutoCloseable {
    static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

    private static final Pattern CONTENT_LENGTH = Pattern.compile("Content-Length: (\\d+)");

    final List<Socket> connections = new CopyOnWriteArrayList<>();
    final BlockingQueue<String> requests = new LinkedBlockingQueue<>();
    final MemberUrl url;
    private final ServerSocketChannel listener;

    /** Serves one connection, which is closed afterwards. */
    interface Script {
        void serve(ScriptedServer server, Socket socket) throws Exception;
    }

    /** Listens on a loopback port, or on a Unix domain socket in the directory. */
    ScriptedServer(String scheme, Path directory, Script script) throws IOException {
        if (scheme.startsWith("unix")) {
            Path file = directory.resolve("localhost:1");
            listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
            listener.bind(UnixDomainSocketAddress.of(file));
            url = MemberUrl.parse(scheme + "://" + file);
        } else {
            listener = ServerSocketChannel.open();
            listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            url = MemberUrl.of(scheme, "localhost", listener.socket().getLocalPort());
        }
        Thread.ofVirtual().start(() -> acceptLoop(script));
    }

    private void acceptLoop(Script script) {
        try {
            while (true) {
                Socket socket = new ChannelSocket(listener.accept());
                connections.add(socket);
                Thread.ofVirtual()
                        .start(() -> {
                            try (socket) {
                                script.serve(this, socket);
                            } catch (Exception e) {
                                // The client has closed the connection.
                            }
                        });
            }
        } catch (IOException e) {
            // The test has ended.
        }
    }

    /** Reads and records one request, then writes the response. */
    void respond(Socket socket, String response) throws IOException {
        InputStream in = socket.getInputStream();
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int nextByte = in.read();
            if (nextByte < 0) throw new IOException("no further request");
            head.append((char) nextByte);
        }
        Matcher contentLengthMatcher = CONTENT_LENGTH.matcher(head);
        byte[] body =
                in.readNBytes(
                        contentLengthMatcher.find()
                                ? Integer.parseInt(contentLengthMatcher.group(1))
                                : 0);
        requests.add(head + new String(body, StandardCharsets.UTF_8));
        socket.getOutputStream().write(response.getBytes(StandardCharsets.UTF_8));
    }

    /** Sends the same response to every request until the connection is closed. */
    void respondToAll(Socket socket, String response) throws IOException {
        while (true) respond(socket, response);
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : connections) socket.close();
    }
}
