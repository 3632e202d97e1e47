package io.quorate.api.client.contract;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;

import java.nio.file.Path;

/** The only member of a cluster. It grants leases of two seconds, and its tokens last for one. */
public interface TestServer {
    /** Replaces the running member with an empty one on the same port. Blocks until it is ready. */
    void start(Path dataDirectory, String clusterToken) throws Exception;

    /** Returns the client port on the loopback address. */
    int port();

    /** Returns a client that uses the transport under test. */
    default Client connect(ClientConfig.Builder config) {
        return Client.connect(config.endpoints("127.0.0.1:" + port()).build());
    }

    void stop();
}
