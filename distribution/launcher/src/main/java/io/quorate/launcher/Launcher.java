package io.quorate.launcher;

import io.quorate.api.listener.ConfigException;
import io.quorate.api.text.MemberUrl;
import io.quorate.api.text.Redaction;
import io.quorate.cli.Distribution;
import io.quorate.cli.SystemdNotify;
import io.quorate.cli.Terminal;
import io.quorate.cli.UsageException;
import io.quorate.engine.server.DeathBySignal;
import io.quorate.engine.server.EtcdServer;
import io.quorate.engine.server.ServerConfig;
import io.quorate.engine.server.StartException;
import io.quorate.launcher.CommandLine.Arguments;
import io.quorate.launcher.Environment.Shadowed;
import io.quorate.plugins.PluginsCommand;
import io.quorate.proxy.ProxyCommand;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/** Everything between {@code main} and a running server. */
final class Launcher {
    private static final int OK = 0;
    private static final int FAILED = 1;
    private static final int USAGE = 2;

    /** A registry is a member that serves one at its root, beside other members of the machine. */
    private static final List<String> REGISTRY = List.of("discovery", "start");

    private static final Map<String, String> REGISTRY_DEFAULTS =
            Map.of(
                    "name", "discovery",
                    "enable-console", "false",
                    "discovery-service-path", "/",
                    "listen-client-urls", "http://0.0.0.0:8087",
                    "listen-peer-urls", "http://localhost:8088",
                    "initial-advertise-peer-urls", "http://localhost:8088");

    private final Map<String, String> environment;
    private final Optional<Path> home;
    private final Log log;
    private final PrintStream out;
    private final PrintStream err;

    Launcher(
            Map<String, String> environment,
            Optional<Path> home,
            Log log,
            PrintStream out,
            PrintStream err) {
        this.environment = environment;
        this.home = home;
        this.log = log;
        this.out = out;
        this.err = err;
    }

    /**
     * Runs until the server ends.
     *
     * @return the exit code (EX-01)
     */
    int run(List<String> arguments) {
        if (arguments.size() > 1 && arguments.subList(0, 2).equals(REGISTRY)) {
            return member(arguments.subList(2, arguments.size()), REGISTRY_DEFAULTS);
        }
        if (!arguments.isEmpty()) {
            switch (arguments.getFirst()) {
                case "grpc-proxy" -> {
                    if (arguments.contains("--debug")) {
                        log.configure(
                                new Log.Settings(Log.Level.DEBUG, Log.Format.JSON),
                                List.of(),
                                Optional.empty());
                    }
                    return new ProxyCommand(new Terminal(System.in, out, err), this::notifySystemd)
                            .run(arguments);
                }
                case "plugins" -> {
                    return new PluginsCommand(home, new Terminal(System.in, out, err))
                            .run(arguments);
                }
                default -> {}
            }
        }
        return member(arguments, Map.of());
    }

    /**
     * @param defaults of flags, where they are not those of the table
     */
    private int member(List<String> arguments, Map<String, String> defaults) {
        Arguments parsed;
        try {
            parsed = CommandLine.parse(arguments);
            parsed.values().assume(defaults);
        } catch (UsageException e) {
            err.println(Redaction.urlCredentials(e.getMessage()));
            err.println(Help.USAGE);
            return USAGE;
        }
        if (parsed.help()) {
            return print(distribution -> {
                err.println(Help.USAGE);
                return Help.flags(distribution);
            });
        }
        if (parsed.positional().isEmpty() && parsed.values().bool("version")) {
            return print(VersionText::of);
        }
        return configure(arguments, parsed).map(this::serve).orElse(FAILED);
    }

    private int print(Function<Distribution, String> text) {
        try {
            out.print(text.apply(Defaults.read(home)));
            out.flush();
            return OK;
        } catch (ConfigException e) {
            err.println(e.getMessage());
            return FAILED;
        }
    }

    /** The configuration, or empty when it is refused, which has then been logged. */
    Optional<ServerConfig> configure(List<String> arguments, Arguments parsed) {
        try {
            ServerConfig config =
                    configuration(parsed, CommandLine.redacted(arguments, Flag::served));
            logArguments(arguments);
            return Optional.of(config);
        } catch (Shadowed e) {
            log.fatal(e.getMessage(), "environment-variable", e.variable);
        } catch (ConfigException e) {
            logArguments(arguments);
            log.warn("failed to verify flags", "error", e);
            if (e.getMessage().startsWith("--advertise-client-urls is required")) {
                log.warn("advertise client URLs are not set", "error", e);
            }
        }
        return Optional.empty();
    }

    private ServerConfig configuration(Arguments parsed, List<String> commandLine) {
        if (parsed.positional().isPresent()) {
            throw new ConfigException("\"" + parsed.positional().get() + "\" is not a valid flag");
        }
        String file = parsed.values().text("config-file");
        if (file.isEmpty()) file = environment.getOrDefault("ETCD_CONFIG_FILE", "");
        if (file.isEmpty()) {
            Environment.apply(environment, parsed.values(), log);
            Defaults.apply(Defaults.read(home), parsed.values(), log);
            return Configuration.build(parsed.values(), false, home, log, commandLine);
        }
        Values values = ConfigFile.read(Path.of(file), log);
        values.assume(parsed.values().assumed());
        Defaults.apply(Defaults.read(home), values, log);
        try {
            return Configuration.build(values, true, home, log, commandLine);
        } finally {
            log.info(
                    "loaded server configuration, other configuration command line flags and"
                            + " environment variables will be ignored if provided",
                    "path",
                    file);
        }
    }

    private void logArguments(List<String> arguments) {
        log.info("Running: ", "args", CommandLine.redacted(arguments, Flag::logged));
    }

    private int serve(ServerConfig config) {
        EtcdServer server;
        try {
            server = EtcdServer.start(config);
        } catch (StartException | StorageException e) {
            // The operator reads the message; where it came from is for those who look for a fault.
            Object error = log.enabled(Log.Level.DEBUG) ? e : e.getMessage();
            log.fatal("failed to start", "error", error);
            return FAILED;
        } catch (ConfigException e) {
            hint(config, e);
            log.fatal("discovery failed", "error", e);
            return FAILED;
        }
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(server), "shutdown"));
        try {
            server.ready().thenRun(this::notifySystemd);
            server.terminated().join();
            return OK;
        } catch (CancellationException | CompletionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            try {
                log.fatal("the member failed", "error", cause);
            } finally {
                // Whatever is broken must not be asked to close in order.
                Runtime.getRuntime().halt(FAILED);
            }
            return FAILED;
        }
    }

    /** The JVM runs this when a signal comes, of which the process then dies (EX-14). */
    private void stop(EtcdServer server) {
        if (server.terminated().isDone()) return;
        log.info("received signal; shutting down");
        server.close();
        // The kernel ignores signals that process 1 would die of, and so tools expect 0 (EX-14).
        if (ProcessHandle.current().pid() == 1) Runtime.getRuntime().halt(OK);
        DeathBySignal.complete();
    }

    /** Names flags that were left at their default, the usual reason for these failures (EX-04). */
    private void hint(ServerConfig config, RuntimeException failure) {
        String message = String.valueOf(failure.getMessage());
        boolean cluster =
                message.startsWith("couldn't find local name")
                        || message.startsWith("--initial-cluster has");
        if (!cluster) return;
        log.error("bootstrap failed", "error", failure);
        String peers = String.join(",", MemberUrl.texts(config.addresses().advertisePeer()));
        if (config.bootstrap().initialCluster().equals(Flags.get("initial-cluster").fallback())) {
            log.warn("forgot to set --initial-cluster?");
        }
        if (peers.equals(Flags.get("initial-advertise-peer-urls").fallback())) {
            log.warn("forgot to set --initial-advertise-peer-urls?");
        }
    }

    /** Tells systemd that the member has joined and serves (PK-11). */
    private void notifySystemd() {
        log.info("notifying init daemon");
        String socket = environment.getOrDefault("NOTIFY_SOCKET", "");
        try {
            if (!socket.isEmpty()) SystemdNotify.ready(socket);
            log.info("successfully notified init daemon");
        } catch (IOException e) {
            log.error("failed to notify systemd for readiness", "error", e);
        }
    }
}
