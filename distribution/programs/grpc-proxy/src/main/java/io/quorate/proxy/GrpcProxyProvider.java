package io.quorate.proxy;

import io.quorate.cli.ProxyProvider;
import io.quorate.cli.terminal.Terminal;

import java.nio.file.Path;
import java.util.List;

/** Provides the proxy to {@code etcd}. */
public final class GrpcProxyProvider implements ProxyProvider {
    @Override
    public int run(
            List<String> arguments,
            Terminal terminal,
            Cryptography cryptography,
            Runnable onReady) {
        return new ProxyCommand(terminal, cryptography, onReady).run(arguments);
    }

    @Override
    public void warmUp(String endpoint, Path socket) throws Exception {
        ProxyWarmup.run(endpoint, socket);
    }
}
