package io.quorate.etcdctl.connection;

import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.common.ByteStrings;
import io.quorate.cli.EnvironmentFlags;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.flag.FlagVariables;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.printer.Printer;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * One run of a command against a cluster: global flags and variables, where to connect, how to
 * print.
 */
public final class CommandContext {
    public static final String LOGGER = "etcd-client";
    private static final String HEALTH_LOGGER = "client";

    private static final int DEFAULT_MAX_SEND_BYTES = 2 << 20;
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(50);

    /** What the command reads itself, so that it is not warned of. */
    private static final Set<String> WATCH_VARIABLES =
            Set.of("ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END");

    private final Invocation invocation;
    private final FlagValues flags;
    private final ClientConfig config;
    private final Printer printer;

    private CommandContext(
            Invocation invocation, FlagValues flags, ClientConfig config, Printer printer) {
        this.invocation = invocation;
        this.flags = flags;
        this.config = config;
        this.printer = printer;
    }

    /**
     * Reads the variables and checks all global flags; connects to nothing.
     *
     * @throws ExitException for what the tool refuses
     */
    public static CommandContext create(Invocation invocation) {
        boolean watch = invocation.command().name().equals("watch");
        FlagValues flags =
                EnvironmentFlags.apply(
                        invocation,
                        GlobalFlags.VARIABLE_PREFIX,
                        watch ? WATCH_VARIABLES : Set.of());
        if (flags.getBoolean("debug")) printVariables(invocation, flags);
        ClientConfig config = config(flags, invocation.terminal());
        Printer printer =
                Printer.of(
                        flags.getString("write-out"),
                        flags.getBoolean("hex"),
                        invocation.terminal());
        return new CommandContext(invocation, flags, config, printer);
    }

    private static void printVariables(Invocation invocation, FlagValues flags) {
        invocation.inheritedFlags().stream()
                .map(Flag::name)
                .sorted(Comparator.naturalOrder())
                .forEach(name ->
                        invocation
                                .terminal()
                                .printlnErr(
                                        FlagVariables.variableName(
                                                        GlobalFlags.VARIABLE_PREFIX, name)
                                                + "="
                                                + flags.getString(name)));
    }

    public Printer printer() {
        return printer;
    }

    public Terminal terminal() {
        return invocation.terminal();
    }

    public FlagValues flags() {
        return flags;
    }

    public ClientConfig config() {
        return config;
    }

    public List<String> endpoints() {
        return config.endpoints();
    }

    /** Above zero: to the client zero would be no limit, to etcdctl it is one that has passed. */
    public Duration timeout() {
        Duration value = flags.getDuration("command-timeout");
        return value.isPositive() ? value : Duration.ofNanos(1);
    }

    /** The cluster, with {@code --command-timeout} for each call. */
    public EtcdctlClient connect() {
        return connect(config, timeout());
    }

    /** The cluster, with all the time it takes. */
    public EtcdctlClient connectWithoutTimeout() {
        return connect(config, Duration.ZERO);
    }

    /** The cluster for watches: a member that has lost its leader shall say so. */
    public EtcdctlClient connectForWatch() {
        return connect(config.withRequireLeader(true), Duration.ZERO);
    }

    /** Another cluster, with all the time it takes. */
    public EtcdctlClient connectWithoutTimeout(ClientConfig other) {
        return connect(other, Duration.ZERO);
    }

    /** One member alone. */
    public EtcdctlClient connectToMember(String endpoint) {
        return connect(config.withEndpoints(List.of(endpoint)), timeout());
    }

    /**
     * As {@link #connectToMember}, for a question about its health, which etcdctl logs by another
     * name.
     */
    public EtcdctlClient connectForHealthCheck(String endpoint) {
        return connect(config.withEndpoints(List.of(endpoint)), timeout(), HEALTH_LOGGER);
    }

    private EtcdctlClient connect(ClientConfig clientConfig, Duration timeout) {
        return connect(clientConfig, timeout, LOGGER);
    }

    private EtcdctlClient connect(ClientConfig clientConfig, Duration timeout, String logger) {
        return new EtcdctlClient(
                clientConfig.withTimeouts(clientConfig.connectTimeout(), timeout),
                invocation.terminal(),
                logger);
    }

    // ---- from flags to a configuration

    private static ClientConfig config(FlagValues flags, Terminal terminal) {
        List<String> endpoints = endpoints(flags, terminal);
        TlsFiles files = TlsFiles.of(flags);
        Optional<ClientConfig.Credentials> credentials =
                CredentialPrompt.resolve(
                        flags.getString("user"),
                        flags.getString("password"),
                        "Password: ",
                        terminal);
        ClientConfig config =
                ClientConfig.of("127.0.0.1:2379")
                        .withTimeouts(flags.getDuration("dial-timeout"), Duration.ZERO)
                        .withKeepAlive(
                                flags.getDuration("keepalive-time"),
                                flags.getDuration("keepalive-timeout"))
                        .withLimits(
                                limit(flags.getLong("max-request-bytes"), DEFAULT_MAX_SEND_BYTES),
                                limit(flags.getLong("max-recv-bytes"), Integer.MAX_VALUE))
                        .withRetries(Integer.MAX_VALUE, RETRY_BACKOFF)
                        .withThreads(ClientThreads::create);
        return withConnectionOptions(config, endpoints, files, credentials);
    }

    /** The same limits for another cluster: where {@code make-mirror} writes to. */
    public ClientConfig configFor(
            String endpoint, TlsFiles files, Optional<ClientConfig.Credentials> credentials) {
        ClientConfig base =
                ClientConfig.of("127.0.0.1:2379")
                        .withTimeouts(config.connectTimeout(), Duration.ZERO)
                        .withKeepAlive(config.keepAliveInterval(), config.keepAliveTimeout())
                        .withLimits(config.maxSendBytes(), config.maxReceiveBytes())
                        .withRetries(config.retries(), config.retryBackoff())
                        .withThreads(ClientThreads::create);
        return withConnectionOptions(base, List.of(endpoint), files, credentials);
    }

    private static ClientConfig withConnectionOptions(
            ClientConfig config,
            List<String> endpoints,
            TlsFiles files,
            Optional<ClientConfig.Credentials> credentials) {
        ClientConfig result = config;
        Optional<ClientTlsConfig> tls = files.tls();
        if (tls.isPresent()) result = result.withTls(tls.get());
        if (credentials.isPresent()) {
            result = result.withCredentials(credentials.get().user(), credentials.get().password());
        }
        try {
            return result.withEndpoints(endpoints);
        } catch (IllegalArgumentException badEndpoint) {
            throw new ExitException(
                    ExitException.BAD_CONNECTION, ByteStrings.encodeUtf8(badEndpoint.getMessage()));
        }
    }

    private static int limit(long value, int defaultLimit) {
        return value <= 0 ? defaultLimit : (int) Math.min(value, Integer.MAX_VALUE);
    }

    private static List<String> endpoints(FlagValues flags, Terminal terminal) {
        String domain = flags.getString("discovery-srv");
        if (!domain.isEmpty()) {
            List<String> discovered =
                    SrvDiscovery.endpoints(
                            domain,
                            flags.getString("discovery-srv-name"),
                            flags.getBoolean("insecure-discovery"),
                            terminal);
            if (!discovered.isEmpty()) return discovered;
        }
        return flags.getList("endpoints").stream().map(String::strip).toList();
    }

    /**
     * The files of a TLS connection.
     *
     * @param required whether the connection is secure even without files
     * @param serverName the name the server's certificate must have; may be empty
     */
    public record TlsFiles(
            String cert,
            String key,
            String cacert,
            boolean required,
            boolean skipVerify,
            String serverName) {

        static TlsFiles of(FlagValues flags) {
            for (String name : List.of("cert", "key", "cacert")) {
                if (flags.isSet(name) && flags.getString(name).isEmpty()) {
                    throw ExitException.badArguments(
                            "empty string is passed to --" + name + " option");
                }
            }
            // The name of the SRV domain is checked only where SRV records must be secure.
            String name =
                    flags.getBoolean("insecure-discovery") ? "" : flags.getString("discovery-srv");
            return new TlsFiles(
                    flags.getString("cert"),
                    flags.getString("key"),
                    flags.getString("cacert"),
                    !flags.getBoolean("insecure-transport"),
                    flags.getBoolean("insecure-skip-tls-verify"),
                    name);
        }

        Optional<ClientTlsConfig> tls() {
            boolean hasFiles = !(cert.isEmpty() && key.isEmpty() && cacert.isEmpty());
            if (!hasFiles && serverName.isEmpty() && !required && !skipVerify) {
                return Optional.empty();
            }
            if (cert.isEmpty() != key.isEmpty()) {
                throw ExitException.badArguments(
                        "KeyFile and CertFile must both be present[key: "
                                + key
                                + ", cert: "
                                + cert
                                + "]");
            }
            return Optional.of(
                    new ClientTlsConfig(
                            file(cacert),
                            file(cert),
                            file(key),
                            skipVerify,
                            serverName.isEmpty() ? Optional.empty() : Optional.of(serverName)));
        }

        private static Optional<Path> file(String name) {
            if (name.isEmpty()) return Optional.empty();
            Path path = Path.of(ByteStrings.decodeUtf8(name));
            if (!Files.exists(path)) {
                throw ExitException.badArguments("open " + name + ": no such file or directory");
            }
            if (!Files.isReadable(path)) {
                throw ExitException.badArguments("open " + name + ": permission denied");
            }
            return Optional.of(path);
        }
    }
}
