package io.quorate.cli;

import io.quorate.cli.terminal.Terminal;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The service through which {@code etcd} calls the gRPC proxy, which a build can omit. */
public interface ProxyProvider {
    /** The module that provides this service. */
    String MODULE = "distribution/grpc-proxy";

    /** Installs a cryptography plugin in the process. */
    @FunctionalInterface
    interface Cryptography {
        /**
         * Installs a plugin. An empty argument selects the default of the distribution.
         *
         * @throws io.quorate.api.common.ConfigException if the plugin cannot be loaded
         */
        void install(Optional<String> plugin, Optional<Path> pluginsDirectory);
    }

    /**
     * Runs the proxy until it stops, and returns the exit code.
     *
     * @param arguments the command line, starting with {@code grpc-proxy}
     * @param onReady called once, when the proxy accepts clients
     */
    int run(List<String> arguments, Terminal terminal, Cryptography cryptography, Runnable onReady);

    /** Runs the proxy's part of the AOT training run against a member, on a Unix domain socket. */
    void warmUp(String endpoint, Path socket) throws Exception;
}
