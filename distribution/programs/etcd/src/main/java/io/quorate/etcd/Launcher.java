package io.quorate.etcd;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.MemberSettings.VERSION;
import static io.quorate.engine.settings.PluginSettings.CRYPTO_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_SERVICE_PATH;
import static io.quorate.engine.settings.PolicySettings.ENABLE_CONSOLE;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.Product;
import io.quorate.api.common.Redaction;
import io.quorate.api.optional.OptionalModules;
import io.quorate.api.tls.CipherWarmup;
import io.quorate.cli.ProxyProvider;
import io.quorate.cli.flag.UsageException;
import io.quorate.cli.system.DistributionConfig;
import io.quorate.cli.system.SignalExit;
import io.quorate.cli.system.SystemdNotify;
import io.quorate.cli.terminal.Terminal;
import io.quorate.engine.server.StartException;
import io.quorate.engine.server.config.LocalMemberMismatchException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.CryptoPlugins;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.Ownership;
import io.quorate.engine.settings.Setting;
import io.quorate.etcd.flags.HelpText;
import io.quorate.etcd.logging.Log;
import io.quorate.plugins.PluginsCommand;
import io.quorate.server.config.CommandLine;
import io.quorate.server.config.CommandLine.Arguments;
import io.quorate.server.config.ConfigLoader;
import io.quorate.server.config.DistributionDefaults;
import io.quorate.server.config.EnvironmentVariables.ShadowedVariableException;
import io.quorate.server.internal.RunningServer;
import io.quorate.setup.SetupCommands;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/** Dispatches the subcommands of {@code etcd}, builds the configuration and runs the server. */
public final class Launcher {
    private static final int EXIT_OK = 0;
    private static final int EXIT_FAILURE = 1;
    private static final int EXIT_USAGE = 2;

    /**
     * {@code etcd discovery start} runs a member that serves the discovery registry at {@code /},
     * on ports that do not clash with other members on the host.
     */
    private static final List<String> DISCOVERY_START_COMMAND = List.of("discovery", "start");

    private static final Map<Setting<?>, String> DISCOVERY_FLAG_DEFAULTS =
            Map.of(
                    NAME, "discovery",
                    ENABLE_CONSOLE, "false",
                    DISCOVERY_SERVICE_PATH, "/",
                    LISTEN_CLIENT_URLS, "http://0.0.0.0:8087",
                    LISTEN_PEER_URLS, "http://localhost:8088",
                    INITIAL_ADVERTISE_PEER_URLS, "http://localhost:8088");

    private final Map<String, String> environment;
    private final Optional<Path> home;
    private final Log log;
    private final PrintStream out;
    private final PrintStream err;

    public Launcher(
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
     * Runs a command. For a server, blocks until it terminates.
     *
     * @return the exit code
     */
    public int run(List<String> arguments) {
        if (arguments.size() > 1 && arguments.subList(0, 2).equals(DISCOVERY_START_COMMAND)) {
            return runMember(arguments.subList(2, arguments.size()), DISCOVERY_FLAG_DEFAULTS);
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
                    return runProxy(arguments);
                }
                case "plugins" -> {
                    return new PluginsCommand(home, new Terminal(System.in, out, err))
                            .run(arguments);
                }
                case "check" -> {
                    return new CheckCommand(environment, home, log, out, err)
                            .run(arguments.subList(1, arguments.size()));
                }
                case "init", "join", "leave" -> {
                    return new SetupCommands(home, environment, new Terminal(System.in, out, err))
                            .run(arguments);
                }
                default -> {}
            }
        }
        return runMember(arguments, Map.of());
    }

    private int runProxy(List<String> arguments) {
        try {
            return OptionalModules.load(ProxyProvider.class, ProxyProvider.MODULE, "grpc-proxy")
                    .run(
                            arguments,
                            new Terminal(System.in, out, err),
                            this::installCryptography,
                            this::notifySystemd);
        } catch (ConfigException e) {
            err.println(Product.CURRENT.rename(String.valueOf(e.getMessage())));
            return EXIT_FAILURE;
        }
    }

    private void installCryptography(Optional<String> plugin, Optional<Path> pluginsDirectory) {
        DistributionConfig defaults = DistributionDefaults.read(home);
        CryptoPlugins.install(
                plugin.or(() -> defaults.value(CRYPTO_PLUGIN.name())).orElse(CryptoPlugins.JDK),
                pluginsDirectory.or(() -> defaults.pluginsDirectory(home)));
    }

    /**
     * Runs a member.
     *
     * @param defaults flag defaults that override those of {@link SettingCatalog}
     */
    private int runMember(List<String> arguments, Map<Setting<?>, String> defaults) {
        Arguments parsedArguments;
        try {
            parsedArguments = CommandLine.parse(arguments).withDefaults(defaults);
        } catch (UsageException e) {
            err.println(Redaction.maskUrlCredentials(e.getMessage()));
            err.println(Product.CURRENT.renameAll(HelpText.USAGE));
            return EXIT_USAGE;
        }
        if (parsedArguments.helpRequested()) {
            return printToStdout(distribution -> {
                err.println(Product.CURRENT.renameAll(HelpText.USAGE));
                return Product.CURRENT
                        .renameAll(HelpText.formatFlags(distribution))
                        .replace("(Quorate):", "(" + Product.CURRENT.title() + "):");
            });
        }
        if (parsedArguments.positional().isEmpty() && parsedArguments.values().get(VERSION)) {
            return printToStdout(VersionText::of);
        }
        return configure(arguments, parsedArguments).map(this::runServer).orElse(EXIT_FAILURE);
    }

    private int printToStdout(Function<DistributionConfig, String> formatter) {
        try {
            out.print(formatter.apply(DistributionDefaults.read(home)));
            out.flush();
            return EXIT_OK;
        } catch (ConfigException e) {
            err.println(Product.CURRENT.rename(String.valueOf(e.getMessage())));
            return EXIT_FAILURE;
        }
    }

    /** Builds the configuration. Logs the error and returns empty if it is invalid. */
    public Optional<ServerConfig> configure(List<String> arguments, Arguments parsedArguments) {
        try {
            ServerConfig config =
                    new ConfigLoader(environment, home, log, false)
                            .load(arguments, parsedArguments);
            logArguments(arguments);
            if (!Product.CURRENT.equals(Product.STANDARD)) logProduct(Product.CURRENT);
            return Optional.of(config);
        } catch (ShadowedVariableException e) {
            log.fatal(String.valueOf(e.getMessage()), "environment-variable", e.variableName);
        } catch (ConfigException e) {
            logArguments(arguments);
            log.warn("failed to verify flags", "error", e);
        }
        return Optional.empty();
    }

    private void logProduct(Product product) {
        log.info(
                "starting custom distribution",
                "product",
                product.title(),
                "product-version",
                product.version());
    }

    private void logArguments(List<String> arguments) {
        log.info("Running: ", "args", CommandLine.redact(arguments, Setting::redact));
    }

    private int runServer(ServerConfig config) {
        AotCacheStatus.log(log);
        JavaMonitoring.logIgnoredOptions(environment, log);
        if (!checkOwnership(MemberLayout.of(config))) return EXIT_FAILURE;
        var hookAdded = new CompletableFuture<Void>();
        RunningServer server;
        try {
            server =
                    RunningServer.start(
                            config,
                            node -> {
                                HeapSizer.trim(node);
                                if (!node.auth().state().enabled()) warnIfExposed(config);
                                // A signal that follows the ready message must stop it gracefully.
                                hookAdded.join();
                            });
        } catch (StartException | StorageException e) {
            // Operators need only the message; the stack trace is logged at debug level.
            Object error = log.isEnabled(Log.Level.DEBUG) ? e : String.valueOf(e.getMessage());
            log.fatal("failed to start", "error", error);
            return EXIT_FAILURE;
        } catch (ConfigException e) {
            if (e instanceof LocalMemberMismatchException) logBootstrapHints(config, e);
            log.fatal("discovery failed", "error", e);
            return EXIT_FAILURE;
        }
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stopOnSignal(server), "shutdown"));
        hookAdded.complete(null);
        try {
            server.ready().thenRun(this::notifySystemd);
            if (usesTls(config) && config.get(CRYPTO_PLUGIN).equals(CryptoPlugins.JDK)) {
                server.ready().thenRun(this::startCipherWarmup);
            }
            server.terminated().join();
            return EXIT_OK;
        } catch (CancellationException | CompletionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            try {
                if (cause instanceof ConfigException) {
                    log.fatal("failed to start", "error", String.valueOf(cause.getMessage()));
                } else {
                    log.fatal("server terminated with a fatal error", "error", cause);
                }
            } finally {
                // Skip the shutdown hooks: a failed server cannot be trusted to stop gracefully.
                Runtime.getRuntime().halt(EXIT_FAILURE);
            }
            return EXIT_FAILURE;
        }
    }

    /**
     * Returns false if another user's symbolic link would redirect the writes of root. That user's
     * data causes only a warning, because kubeadm and Kubespray run etcd as root on such data.
     */
    private boolean checkOwnership(MemberLayout layout) {
        List<UserPrincipal> owners = new ArrayList<>();
        for (Path directory :
                List.of(
                        layout.memberDir(),
                        layout.walDir(),
                        layout.automationDir(),
                        layout.fixturesDir())) {
            try {
                owners.addAll(Ownership.otherOwners(directory, Integer.MAX_VALUE));
            } catch (ConfigException | IOException e) {
                log.fatal("failed to start", "error", String.valueOf(e.getMessage()));
                return false;
            }
        }
        if (!owners.isEmpty()) {
            log.warn(
                    "running as root on data that another user controls; run the member as that user, or see docs/operations/hardening.md",
                    "user",
                    owners.getFirst().getName());
        }
        return true;
    }

    /** Warns if anyone on the network can use a member on which authentication is not enabled. */
    private void warnIfExposed(ServerConfig config) {
        boolean verifiesClients =
                config.clientTls().clientCertAuth() || config.clientTls().trustedCa().isPresent();
        config.allClientListenUrls().stream()
                .filter(url -> !url.isUnixSocket() && !(url.isSecure() && verifiesClients))
                .filter(url ->
                        !url.address().isUnresolved()
                                && !url.address().getAddress().isLoopbackAddress())
                .findFirst()
                .ifPresent(url ->
                        log.warn(
                                "serving clients without authentication, so anyone who can reach this URL can read and change all data",
                                "client-url",
                                url.text(),
                                "next-step",
                                "enable authentication, or create the cluster with \"etcd init\"; see docs/getting-started/cluster.md"));
    }

    private static boolean usesTls(ServerConfig config) {
        return config.get(LISTEN_PEER_URLS).stream().anyMatch(url -> url.isSecure())
                || config.allClientListenUrls().stream().anyMatch(url -> url.isSecure());
    }

    private void startCipherWarmup() {
        Thread.ofPlatform()
                .daemon()
                .name("cipher-warmup")
                .start(() -> {
                    try {
                        CipherWarmup.run();
                    } catch (GeneralSecurityException | RuntimeException e) {
                        log.info("skipped the cipher warm-up", "error", e);
                    }
                });
    }

    /**
     * Shutdown hook: stops the server gracefully, then terminates the process with the signal that
     * it received.
     */
    private void stopOnSignal(RunningServer server) {
        if (server.terminated().isDone()) return;
        log.info("received signal; shutting down");
        server.close();
        SignalExit.reraise();
    }

    /** Logs which flags were left at their default, the usual cause of bootstrap failures. */
    private void logBootstrapHints(ServerConfig config, RuntimeException failure) {
        log.error("bootstrap failed", "error", failure);
        String peerUrls =
                String.join(",", MemberUrl.toStrings(config.get(INITIAL_ADVERTISE_PEER_URLS)));
        if (config.discovery().initialCluster().equals(INITIAL_CLUSTER.defaultValue())) {
            log.warn("forgot to set --initial-cluster?");
        }
        if (peerUrls.equals(INITIAL_ADVERTISE_PEER_URLS.defaultValue())) {
            log.warn("forgot to set --initial-advertise-peer-urls?");
        }
    }

    /** Notifies systemd that the member has joined its cluster and is serving requests. */
    private void notifySystemd() {
        log.info("notifying init daemon");
        String socket = environment.getOrDefault("NOTIFY_SOCKET", "");
        try {
            if (!socket.isEmpty()) SystemdNotify.notifyReady(socket);
            log.info("successfully notified init daemon");
        } catch (IOException e) {
            log.error("failed to notify systemd for readiness", "error", e);
        }
    }
}
