package io.quorate.proxy;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Product;
import io.quorate.cli.CliDialect;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.Program;
import io.quorate.cli.ProxyProvider.Cryptography;
import io.quorate.cli.system.SignalExit;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The {@code etcd grpc-proxy} command. */
public final class ProxyCommand {
    private final Terminal terminal;
    private final Cryptography cryptography;
    private final Runnable onReady;

    /**
     * Creates the command.
     *
     * @param onReady called once, when the proxy accepts clients
     */
    public ProxyCommand(Terminal terminal, Cryptography cryptography, Runnable onReady) {
        this.cryptography = cryptography;
        this.terminal = terminal;
        this.onReady = onReady;
    }

    /**
     * Runs the proxy until it stops.
     *
     * @param arguments the command line, starting with {@code grpc-proxy}
     * @return the exit code
     */
    public int run(List<String> arguments) {
        Command startCommand =
                Command.leaf("start", "start the grpc proxy", this::start, ProxyFlags.ALL);
        Command proxyCommand =
                Command.parent(
                        "grpc-proxy <subcommand>", "grpc-proxy related command", "", startCommand);
        Program program =
                new Program(
                        Command.parent(
                                Product.CURRENT.server(), "The etcd server", "", proxyCommand),
                        List.of(),
                        "",
                        new CliDialect(true, true, true),
                        terminal,
                        Map.of());
        return program.run(arguments.stream().map(Latin1Strings::encodeUtf8).toList());
    }

    private ProxyConfig configure(Invocation invocation) {
        ProxyFlags.installCryptography(invocation.flags(), cryptography);
        return ProxyFlags.toConfig(invocation.flags());
    }

    private void start(Invocation invocation) {
        var started = new CompletableFuture<GrpcProxy>();
        // The hook precedes the listener, because a script may send a signal once the port is open.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stopOnSignal(started), "shutdown"));
        try (GrpcProxy proxy = GrpcProxy.start(configure(invocation))) {
            started.complete(proxy);
            onReady.run();
            proxy.terminated().join();
        } catch (ConfigException e) {
            terminal.printlnErr(Latin1Strings.encodeUtf8(String.valueOf(e.getMessage())));
            throw ExitException.silently(ExitException.ERROR);
        }
    }

    private static void stopOnSignal(CompletableFuture<GrpcProxy> started) {
        if (started.isDone()) started.join().close();
        SignalExit.reraise();
    }
}
