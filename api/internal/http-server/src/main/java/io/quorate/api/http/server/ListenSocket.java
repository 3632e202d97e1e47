package io.quorate.api.http.server;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;

import java.io.IOException;
import java.net.BindException;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A bound TCP port or Unix domain socket. Connections wait in its backlog until an {@link
 * HttpListener} serves it. Thread-safe.
 */
public final class ListenSocket implements AutoCloseable {
    /** Linux's default for {@code net.core.somaxconn}, which is the backlog that etcd gets. */
    private static final int BACKLOG = 4096;

    private final List<MemberUrl> urls;
    private final ServerSocketChannel channel;
    private final AtomicBoolean closed = new AtomicBoolean();

    private ListenSocket(List<MemberUrl> urls, ServerSocketChannel channel) {
        this.urls = urls;
        this.channel = channel;
    }

    /**
     * Binds all URLs or none. As in etcd, URLs that differ only in their use of TLS share a socket,
     * and a socket file left by an earlier process is deleted.
     *
     * @param reusePort whether to set {@code SO_REUSEPORT}
     * @throws ConfigException with etcd's message, if an address cannot be bound
     */
    public static List<ListenSocket> bindAll(List<MemberUrl> urls, boolean reusePort) {
        List<ListenSocket> sockets = new ArrayList<>();
        try {
            for (MemberUrl url : urls) {
                List<MemberUrl> group =
                        urls.stream()
                                .filter(other -> other.equals(url) || other.isSameSocket(url))
                                .toList();
                if (group.getFirst().equals(url)) sockets.add(bind(group, reusePort));
            }
            return sockets;
        } catch (ConfigException e) {
            sockets.forEach(ListenSocket::close);
            throw e;
        }
    }

    /** Binds one URL. Throws the same exception as {@link #bindAll}. */
    public static ListenSocket bind(MemberUrl url, boolean reusePort) {
        return bind(List.of(url), reusePort);
    }

    private static ListenSocket bind(List<MemberUrl> group, boolean reusePort) {
        MemberUrl url = group.getFirst();
        try {
            ServerSocketChannel channel = openChannel(url, reusePort);
            if (url.isUnixSocket() || url.port() != 0) return new ListenSocket(group, channel);
            int port = channel.socket().getLocalPort();
            return new ListenSocket(List.of(MemberUrl.of(url.scheme(), url.host(), port)), channel);
        } catch (IOException e) {
            throw bindError(url, e);
        }
    }

    private static ServerSocketChannel openChannel(MemberUrl url, boolean reusePort)
            throws IOException {
        ServerSocketChannel channel =
                url.isUnixSocket()
                        ? ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                        : ServerSocketChannel.open();
        try {
            if (url.isUnixSocket()) {
                Files.deleteIfExists(url.socketPath());
                return channel.bind(UnixDomainSocketAddress.of(url.socketPath()), BACKLOG);
            }
            if (reusePort) {
                if (!channel.supportedOptions().contains(StandardSocketOptions.SO_REUSEPORT)) {
                    throw new IOException(
                            "this system lacks SO_REUSEPORT; remove --socket-reuse-port");
                }
                channel.setOption(StandardSocketOptions.SO_REUSEPORT, true);
            }
            // Unlike the channel, its adapter reports an unresolved host as an IOException.
            channel.socket().bind(url.address(), BACKLOG);
            return channel;
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /** Returns the URLs of this socket. If port 0 was requested, they have the assigned port. */
    public List<MemberUrl> urls() {
        return urls;
    }

    ServerSocketChannel channel() {
        return channel;
    }

    /** Closes the socket, and deletes the file of a Unix domain socket. Idempotent. */
    @Override
    public void close() {
        if (closed.getAndSet(true)) return;
        try {
            channel.close();
            if (urls.getFirst().isUnixSocket()) Files.deleteIfExists(urls.getFirst().socketPath());
        } catch (IOException e) {
            // The next start deletes the file, or reports why it cannot.
        }
    }

    private static ConfigException bindError(MemberUrl url, IOException failure) {
        String network = url.isUnixSocket() ? "unix" : "tcp";
        return new ConfigException(
                "listen "
                        + network
                        + " "
                        + displayAddress(url)
                        + ": bind: "
                        + bindFailureReason(failure),
                failure);
    }

    private static String displayAddress(MemberUrl url) {
        if (url.isUnixSocket() || url.address().isUnresolved()) return url.hostPort();
        return MemberUrl.hostPort(url.address().getAddress().getHostAddress(), url.port());
    }

    private static String bindFailureReason(IOException failure) {
        String message = String.valueOf(failure.getMessage());
        String reason = message.toLowerCase(Locale.ROOT);
        if (failure instanceof BindException && reason.startsWith("address already in use")) {
            return "address already in use";
        }
        if (failure instanceof AccessDeniedException || reason.startsWith("permission denied")) {
            return "permission denied";
        }
        if (reason.startsWith("cannot assign requested address")) {
            return "cannot assign requested address";
        }
        // Go reports the kernel's EINVAL for a socket path of more than about a hundred characters.
        return reason.equals("unix domain path too long") ? "invalid argument" : reason;
    }
}
