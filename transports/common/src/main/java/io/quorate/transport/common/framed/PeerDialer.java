package io.quorate.transport.common.framed;

import io.quorate.api.common.HostLookup;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.ChannelSocket;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.transport.common.PeerRejectedException;
import io.quorate.transport.common.PeerTls;
import io.quorate.transport.common.SocketDeadlines;
import io.quorate.transport.common.TransportSettings;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.util.List;

/** Opens connections to peers and performs the handshake. */
final class PeerDialer {
    private final TransportEnv env;
    private final TransportSettings settings;
    private final SocketDeadlines deadlines;
    private final PipeFactory pipeFactory;
    private final long processId;

    PeerDialer(
            TransportEnv env,
            TransportSettings settings,
            SocketDeadlines deadlines,
            PipeFactory pipeFactory,
            long processId) {
        this.processId = processId;
        this.pipeFactory = pipeFactory;
        this.env = env;
        this.settings = settings;
        this.deadlines = deadlines;
    }

    /**
     * Connects to one URL of a peer.
     *
     * @throws PeerRejectedException if either side rejects the other
     */
    FramedConnection dial(Peer peer, MemberUrl url, Handshake.ConnectionType connectionType)
            throws IOException {
        int timeoutMillis = (int) settings.connectTimeout().toMillis();
        boolean spilling =
                connectionType == Handshake.ConnectionType.MESSAGES
                        && pipeFactory.supportsDirectWrites();
        Socket rawSocket = connect(url, spilling, timeoutMillis);
        boolean succeeded = false;
        try (var _ = deadlines.closeAfter(rawSocket, settings.connectTimeout().multipliedBy(2))) {
            rawSocket.setSoTimeout(timeoutMillis);
            Socket appSocket =
                    PeerTls.connect(env, rawSocket, url, pipeFactory.applicationProtocols());
            FramedConnection connection =
                    establishConnection(rawSocket, appSocket, peer, url, connectionType);
            connection.setReadTimeout((int) settings.idleTimeout().toMillis());
            succeeded = true;
            return connection;
        } catch (PipeFactory.OtherProtocolException e) {
            if (e.requiresTls()) {
                throw new IOException(
                        url
                                + " responded with TLS; use https in the peer URLs of all members,"
                                + " and give each the membership secret or a peer certificate",
                        e);
            }
            throw new PeerRejectedException(
                    RejectionReason.OTHER_TRANSPORT,
                    "the server at %s does not speak the protocol of the transport \"%s\"; check the peer URL, and start all members with the same --transport or install the rafthttp plugin on each"
                            .formatted(url, pipeFactory.name()));
        } finally {
            if (!succeeded) rawSocket.close();
        }
    }

    private Socket connect(MemberUrl url, boolean spilling, int timeoutMillis) throws IOException {
        Socket socket =
                url.isUnixSocket()
                        ? ChannelSocket.connect(url.socketPath(), timeoutMillis)
                        : connectToHost(url, spilling, timeoutMillis);
        return spilling ? new SpillingSocket(socket.getChannel()) : socket;
    }

    /** Tries each address of the host, because the peer may listen on only one. */
    private Socket connectToHost(MemberUrl url, boolean withChannel, int timeoutMillis)
            throws IOException {
        IOException firstFailure = null;
        for (InetSocketAddress address : resolveAddresses(url)) {
            Socket socket = withChannel ? SocketChannel.open().socket() : pipeFactory.socket(url);
            try (var _ = deadlines.closeAfter(socket, settings.connectTimeout().multipliedBy(2))) {
                socket.connect(address, timeoutMillis);
                socket.setTcpNoDelay(true);
                return socket;
            } catch (IOException e) {
                socket.close();
                if (firstFailure == null) firstFailure = e;
            }
        }
        throw firstFailure;
    }

    private static List<InetSocketAddress> resolveAddresses(MemberUrl url) {
        try {
            return HostLookup.addresses(url.host()).stream()
                    .map(address -> new InetSocketAddress(address, url.port()))
                    .toList();
        } catch (UnknownHostException e) {
            // Some transports need only the host name; the others report the unknown host when they
            // connect.
            return List.of(InetSocketAddress.createUnresolved(url.host(), url.port()));
        }
    }

    private FramedConnection establishConnection(
            Socket rawSocket,
            Socket appSocket,
            Peer peer,
            MemberUrl url,
            Handshake.ConnectionType connectionType)
            throws IOException {
        try {
            OutputStream out = appSocket.getOutputStream();
            if (url.isSecure() && rawSocket instanceof SpillingSocket socket) {
                out = socket.gatherRecords(out);
            }
            FramedConnection connection =
                    new FramedConnection(
                            pipeFactory.connect(rawSocket, appSocket.getInputStream(), out, url));
            connection.dialedProcessId = performHandshake(connection.codec(), peer, connectionType);
            if (rawSocket instanceof SpillingSocket socket) connection.enableSpilling(socket);
            return connection;
        } catch (IOException e) {
            throw PeerTls.explainFailure(appSocket, e);
        }
    }

    /** Returns the ID of the process that has accepted the connection. */
    private long performHandshake(
            FrameCodec codec, Peer peer, Handshake.ConnectionType connectionType)
            throws IOException {
        codec.writePreface();
        codec.write(
                FrameCodec.Kind.HELLO,
                new Handshake(
                                env.clusterId(),
                                env.self(),
                                peer.memberId(),
                                env.version(),
                                connectionType,
                                processId)
                        .encode());
        codec.flush();
        codec.readPreface();
        FrameCodec.Frame response = codec.read(FrameCodec.MAX_HANDSHAKE_BYTES);
        return switch (response.kind()) {
            case WELCOME -> Handshake.decodeWelcome(response.payload());
            case REJECTED -> throw RejectionCodec.decode(response.payload());
            default -> throw new IOException("unexpected handshake response " + response.kind());
        };
    }
}
