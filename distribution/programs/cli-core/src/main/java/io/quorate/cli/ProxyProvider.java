package io.quorate.cli;

import io.quorate.cli.terminal.Terminal;

import java.util.List;
import java.util.function.Consumer;

/** The service through which {@code etcd} calls the gRPC proxy, which a build can omit. */
public interface ProxyProvider {
    /** The module that provides this service. */
    String MODULE = "distribution/grpc-proxy";

    /**
     * Runs the proxy until it stops, and returns the exit code.
     *
     * @param arguments the command line, starting with {@code grpc-proxy}
     * @param cryptography installs the plugin of a name, or the default for an empty name
     * @param onReady called once, when the proxy accepts clients
     */
    int run(
            List<String> arguments,
            Terminal terminal,
            Consumer<String> cryptography,
            Runnable onReady);

    /** Runs the proxy's part of the AOT training run against a member. */
    void warmUp(String endpoint) throws Exception;
}
