package io.quorate.engine.server.network;

import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_HTTP_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.SOCKET_REUSE_PORT;

import io.quorate.api.common.ConfigException;
import io.quorate.api.http.server.ListenSocket;
import io.quorate.engine.server.config.ServerConfig;

import java.util.List;

/**
 * The client sockets of a member. They are bound before the Raft node starts, because scripts
 * connect as soon as the log shows that a leader was elected or that the member was published.
 *
 * @param client the sockets of {@code --listen-client-urls}
 * @param httpOnly the sockets of {@code --listen-client-http-urls}
 */
public record ClientSockets(List<ListenSocket> client, List<ListenSocket> httpOnly)
        implements AutoCloseable {

    /**
     * Binds all sockets or none.
     *
     * @throws ConfigException if an address cannot be bound
     */
    public static ClientSockets bind(ServerConfig config) {
        boolean reusePort = config.get(SOCKET_REUSE_PORT);
        List<ListenSocket> client = ListenSocket.bindAll(config.get(LISTEN_CLIENT_URLS), reusePort);
        try {
            return new ClientSockets(
                    client, ListenSocket.bindAll(config.get(LISTEN_CLIENT_HTTP_URLS), reusePort));
        } catch (ConfigException e) {
            client.forEach(ListenSocket::close);
            throw e;
        }
    }

    @Override
    public void close() {
        client.forEach(ListenSocket::close);
        httpOnly.forEach(ListenSocket::close);
    }
}
