package io.quorate.transport.hazelcast;

import io.quorate.api.common.MemberUrl;
import io.quorate.transport.common.framed.Pipe;
import io.quorate.transport.common.framed.PipeFactory;
import io.quorate.transport.common.framed.SocketPipe;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * Carries the framed protocol over topic connections. A four-byte prefix distinguishes it from the
 * {@code tcp} transport.
 */
final class TopicPipeFactory implements PipeFactory {
    private static final byte[] PREFIX = "HZ/1".getBytes(StandardCharsets.US_ASCII);

    private final TopicNetwork network;

    TopicPipeFactory(TopicNetwork network) {
        this.network = network;
    }

    @Override
    public String name() {
        return HazelcastTransportProvider.NAME;
    }

    @Override
    public List<String> applicationProtocols() {
        return List.of();
    }

    @Override
    public boolean matchesPrefix(byte[] prefix) {
        return Arrays.equals(prefix, PREFIX);
    }

    @Override
    public byte[] mismatchResponse() {
        return PREFIX.clone();
    }

    @Override
    public Socket socket(MemberUrl url) throws IOException {
        if (url.isSecure()) {
            throw new IOException(HazelcastTransportProvider.NO_TLS_MESSAGE);
        }
        return new TopicSocket(network);
    }

    @Override
    public boolean dialsPeerUrls() {
        return false;
    }

    @Override
    public Pipe accept(Socket rawSocket, InputStream in, OutputStream out) throws IOException {
        if (!(rawSocket instanceof TopicSocket)) {
            throw new IOException("the connection did not arrive through Hazelcast");
        }
        in.readNBytes(PREFIX.length);
        return new SocketPipe(rawSocket, in, out);
    }

    @Override
    public Pipe connect(Socket rawSocket, InputStream in, OutputStream out, MemberUrl url)
            throws IOException {
        out.write(PREFIX);
        return new SocketPipe(rawSocket, in, out);
    }

    @Override
    public void close() {
        network.close();
    }
}
