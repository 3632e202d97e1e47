package io.quorate.transport.link;

import io.quorate.api.text.HostLookup;
import io.quorate.api.text.MemberUrl;
import io.quorate.api.tls.ChannelSocket;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Refusal;
import io.quorate.spi.transport.TransportEnv;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.util.List;

import javax.net.ssl.SSLException;

/** Makes connections to peers, up to the point where the peer has let this member in. */
final class Dialer {
    private final TransportEnv env;
    private final LinkSettings settings;
    private final Deadlines deadlines;
    private final Carrier carrier;

    Dialer(TransportEnv env, LinkSettings settings, Deadlines deadlines, Carrier carrier) {
        this.carrier = carrier;
        this.env = env;
        this.settings = settings;
        this.deadlines = deadlines;
    }

    /**
     * Connects to one URL of a peer.
     *
     * @throws Refused when one of the two does not want to talk to the other
     */
    Connection dial(Peer peer, MemberUrl url, Hello.Lane lane) throws IOException {
        int timeout = (int) settings.connectTimeout().toMillis();
        boolean spilling = lane == Hello.Lane.MESSAGES && carrier.writesStraightThrough();
        Socket raw = connect(url, spilling, timeout);
        boolean done = false;
        try (var _ = deadlines.closing(raw, settings.connectTimeout().multipliedBy(2))) {
            raw.setSoTimeout(timeout);
            Socket secured = PeerTls.connect(env, raw, url, carrier.applicationProtocols());
            Connection connection = welcomed(raw, secured, peer, url, lane);
            connection.readTimeout((int) settings.idleTimeout().toMillis());
            done = true;
            return connection;
        } catch (Carrier.OtherProtocolException e) {
            if (e.tls()) {
                throw new IOException(
                        url
                                + " is answered with TLS; use https in the peer URLs of all members,"
                                + " and give each keys by --peer-cert-file and --peer-key-file",
                        e);
            }
            throw new Refused(
                    Refusal.OTHER_TRANSPORT,
                    "the server at %s does not answer in the protocol of the transport \"%s\"; start all members of a cluster with the same --transport (rafthttp beside members of etcd), and check the peer URL"
                            .formatted(url, carrier.name()));
        } finally {
            if (!done) raw.close();
        }
    }

    private Socket connect(MemberUrl url, boolean spilling, int timeout) throws IOException {
        Socket socket =
                url.local()
                        ? ChannelSocket.connect(url.file(), timeout)
                        : connectToHost(url, spilling, timeout);
        return spilling ? new SpillingSocket(socket.getChannel()) : socket;
    }

    /** Tries the addresses of the host in turn: a peer may listen at one of them only. */
    private Socket connectToHost(MemberUrl url, boolean withChannel, int timeout)
            throws IOException {
        IOException first = null;
        for (InetSocketAddress address : addresses(url)) {
            Socket socket = withChannel ? SocketChannel.open().socket() : carrier.socket(url);
            try (var _ = deadlines.closing(socket, settings.connectTimeout().multipliedBy(2))) {
                socket.connect(address, timeout);
                socket.setTcpNoDelay(true);
                return socket;
            } catch (IOException e) {
                socket.close();
                if (first == null) first = e;
            }
        }
        throw first;
    }

    private static List<InetSocketAddress> addresses(MemberUrl url) {
        try {
            return HostLookup.addresses(url.host()).stream()
                    .map(address -> new InetSocketAddress(address, url.port()))
                    .toList();
        } catch (UnknownHostException e) {
            // A carrier may need the name only; the others say that it is unknown.
            return List.of(InetSocketAddress.createUnresolved(url.host(), url.port()));
        }
    }

    private Connection welcomed(
            Socket raw, Socket secured, Peer peer, MemberUrl url, Hello.Lane lane)
            throws IOException {
        try {
            Connection connection =
                    new Connection(
                            carrier.connect(
                                    raw, secured.getInputStream(), secured.getOutputStream(), url));
            greet(connection.wire(), peer, lane);
            if (raw instanceof SpillingSocket socket) connection.spillTo(socket);
            return connection;
        } catch (SocketException | SSLException e) {
            throw PeerTls.explained(secured, e);
        }
    }

    private void greet(Wire wire, Peer peer, Hello.Lane lane) throws IOException {
        wire.writePreface();
        wire.write(
                Wire.Kind.HELLO,
                new Hello(env.clusterId(), env.self(), peer.memberId(), env.version(), lane)
                        .encode());
        wire.flush();
        wire.readPreface();
        Wire.Frame answer = wire.read(Wire.HELLO_BYTES_MAX);
        switch (answer.kind()) {
            case WELCOME -> {}
            case REFUSED -> throw Refused.decode(answer.payload());
            default ->
                    throw new IOException("the peer answered the greeting with " + answer.kind());
        }
    }
}
