package io.quorate.etcdctl.connection;

import io.grpc.MethodDescriptor;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.client.rpc.ClientPolicy;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Product;
import io.quorate.api.common.Redaction;
import io.quorate.api.tls.ClientSslContexts;
import io.quorate.cli.EnvironmentFlags;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.flag.FlagVariables;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.printer.Printer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The context of one command: its global flags and environment variables, the client configuration
 * and the printer.
 */
public final class CommandContext {
    public static final String CLIENT_LOGGER_NAME = "etcd-client";
    private static final String HEALTH_LOGGER_NAME = "client";

    private static final int DEFAULT_MAX_SEND_BYTES = 2 << 20;

    /** gRPC's limit for a connection attempt and for a ping, which applies if a flag sets none. */
    private static final Duration GRPC_TIMEOUT = Duration.ofSeconds(20);

    /** Variables that {@code watch} reads itself, so they must not be reported as unrecognized. */
    private static final Set<String> WATCH_VARIABLES =
            Set.of(
                    Product.CURRENT.clientVariable("WATCH_KEY"),
                    Product.CURRENT.clientVariable("WATCH_RANGE_END"));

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
     * Applies the environment and validates the global flags, without connecting.
     *
     * @throws ExitException if a flag or variable is invalid
     */
    public static CommandContext create(Invocation invocation) {
        boolean isWatchCommand = invocation.command().name().equals("watch");
        FlagValues flags =
                EnvironmentFlags.apply(
                        invocation,
                        GlobalFlags.VARIABLE_PREFIX,
                        isWatchCommand ? WATCH_VARIABLES : Set.of());
        flags = CredentialFlags.apply(flags, invocation.environment());
        if (flags.getBoolean("debug")) printFlagsAsVariables(invocation, flags);
        ClientConfig config = config(flags, invocation.terminal());
        Printer printer =
                Printer.of(
                        flags.getString("write-out"),
                        flags.getBoolean("hex"),
                        invocation.terminal());
        return new CommandContext(invocation, flags, config, printer);
    }

    private static void printFlagsAsVariables(Invocation invocation, FlagValues flags) {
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

    /**
     * Returns {@code --command-timeout}, but at least 1 ns: zero means "already expired" to etcdctl
     * and "no timeout" to the client library.
     */
    public Duration timeout() {
        return positiveOr(flags, "command-timeout", Duration.ofNanos(1));
    }

    private static Duration positiveOr(FlagValues flags, String name, Duration otherwise) {
        Duration value = flags.getDuration(name);
        return value.isPositive() ? value : otherwise;
    }

    /** Sends one idempotent request with {@code --command-timeout}, on a new client. */
    public <ReqT, RespT> RespT read(MethodDescriptor<ReqT, RespT> method, ReqT request) {
        try (EtcdctlClient client = connect()) {
            return client.read(method, request);
        }
    }

    /** Like {@link #read}, but without a timeout. */
    public <ReqT, RespT> RespT readWithoutTimeout(
            MethodDescriptor<ReqT, RespT> method, ReqT request) {
        try (EtcdctlClient client = connectWithoutTimeout()) {
            return client.read(method, request);
        }
    }

    /** Like {@link #read}, but retries only if no member has received the request. */
    public <ReqT, RespT> RespT write(MethodDescriptor<ReqT, RespT> method, ReqT request) {
        try (EtcdctlClient client = connect()) {
            return client.write(method, request);
        }
    }

    /** Returns a client that applies {@code --command-timeout} to each request. */
    public EtcdctlClient connect() {
        return connect(config, timeout());
    }

    /** Returns a client without a request timeout. */
    public EtcdctlClient connectWithoutTimeout() {
        return connect(config, Duration.ZERO);
    }

    /**
     * Returns a client without a request timeout that requires a leader, so that watches fail on a
     * partitioned member.
     */
    public EtcdctlClient connectForWatch() {
        return new EtcdctlClient(
                config,
                ClientPolicy.TOOL_REQUIRING_LEADER,
                invocation.terminal(),
                CLIENT_LOGGER_NAME);
    }

    /** Returns a client for another cluster, without a request timeout. */
    public EtcdctlClient connectWithoutTimeout(ClientConfig otherConfig) {
        return connect(otherConfig, Duration.ZERO);
    }

    /** Returns a client for a single endpoint that does not log in with a password. */
    public EtcdctlClient connectWithoutLogin(String endpoint, Duration timeout) {
        ClientConfig.Builder builder = baseConfig(flags).endpoints(endpoint);
        config.tls().ifPresent(builder::tls);
        config.authToken().ifPresent(builder::authToken);
        // A member that is down must not use up the timeout.
        return connect(builder.retryTimeout(config.connectTimeout()).build(), timeout);
    }

    /** Returns a client for a single endpoint. */
    public EtcdctlClient connectToMember(String endpoint) {
        return connect(config.toBuilder().endpoints(endpoint).build(), timeout());
    }

    /**
     * Like {@link #connectToMember}, but with the logger name that etcdctl uses for health checks.
     */
    public EtcdctlClient connectForHealthCheck(String endpoint) {
        return connect(
                config.toBuilder().endpoints(endpoint).build(), timeout(), HEALTH_LOGGER_NAME);
    }

    private EtcdctlClient connect(ClientConfig clientConfig, Duration timeout) {
        return connect(clientConfig, timeout, CLIENT_LOGGER_NAME);
    }

    private EtcdctlClient connect(ClientConfig clientConfig, Duration timeout, String loggerName) {
        return new EtcdctlClient(
                clientConfig.toBuilder().callTimeout(timeout).build(),
                invocation.terminal(),
                loggerName);
    }

    // ---- client configuration

    private static ClientConfig config(FlagValues flags, Terminal terminal) {
        List<String> endpoints = endpoints(flags, terminal);
        TlsOptions tlsOptions = TlsOptions.of(flags);
        // As in etcd, a token takes precedence over --user and --password.
        String token = flags.getString("auth-jwt-token");
        Optional<ClientConfig.Credentials> credentials =
                !token.isEmpty()
                        ? Optional.empty()
                        : CredentialPrompt.resolve(
                                flags.getString("user"),
                                flags.getString("password"),
                                "Password: ",
                                terminal);
        ClientConfig.Builder config = baseConfig(flags);
        try {
            if (!token.isEmpty()) config.authToken(token);
        } catch (IllegalArgumentException e) {
            throw ExitException.badArguments("invalid --auth-jwt-token: " + e.getMessage());
        }
        return withConnectionOptions(config, endpoints, tlsOptions, credentials);
    }

    /**
     * Returns a configuration with the same limits and timeouts for another cluster, the
     * destination of {@code make-mirror}.
     */
    public ClientConfig configFor(
            String endpoint,
            TlsOptions tlsOptions,
            Optional<ClientConfig.Credentials> credentials) {
        return withConnectionOptions(baseConfig(flags), List.of(endpoint), tlsOptions, credentials);
    }

    /** Returns the limits and timeouts. */
    private static ClientConfig.Builder baseConfig(FlagValues flags) {
        return ClientConfig.builder()
                .connectTimeout(positiveOr(flags, "dial-timeout", GRPC_TIMEOUT))
                .keepAlive(
                        positiveOr(flags, "keepalive-time", Duration.ZERO),
                        positiveOr(flags, "keepalive-timeout", GRPC_TIMEOUT))
                .maxSendBytes(
                        limitOrDefault(flags.getLong("max-request-bytes"), DEFAULT_MAX_SEND_BYTES))
                .maxReceiveBytes(limitOrDefault(flags.getLong("max-recv-bytes"), Integer.MAX_VALUE))
                .retryTimeout(ChronoUnit.FOREVER.getDuration());
    }

    private static ClientConfig withConnectionOptions(
            ClientConfig.Builder config,
            List<String> endpoints,
            TlsOptions tlsOptions,
            Optional<ClientConfig.Credentials> credentials) {
        tlsOptions.toClientTlsConfig().ifPresent(config::tls);
        credentials.ifPresent(login -> config.credentials(login.user(), login.password()));
        try {
            return config.endpoints(endpoints).build();
        } catch (IllegalArgumentException badEndpoint) {
            throw new ExitException(
                    ExitException.BAD_CONNECTION,
                    Latin1Strings.encodeUtf8(String.valueOf(badEndpoint.getMessage())));
        }
    }

    private static int limitOrDefault(long value, int defaultLimit) {
        return value <= 0 ? defaultLimit : (int) Math.min(value, Integer.MAX_VALUE);
    }

    private static List<String> endpoints(FlagValues flags, Terminal terminal) {
        String domain = flags.getString("discovery-srv");
        if (!domain.isEmpty()) {
            List<String> discoveredEndpoints =
                    SrvDiscovery.discoverEndpoints(
                            domain,
                            flags.getString("discovery-srv-name"),
                            flags.getBoolean("insecure-discovery"),
                            terminal);
            if (!discoveredEndpoints.isEmpty()) return discoveredEndpoints;
        }
        return flags.getList("endpoints").stream().map(String::strip).toList();
    }

    /**
     * The TLS options of a connection.
     *
     * @param required whether to use TLS even if no file is given
     * @param serverName the name that the server's certificate must match; may be empty
     */
    public record TlsOptions(
            String cert,
            String key,
            String cacert,
            boolean required,
            boolean skipVerify,
            String serverName) {

        static TlsOptions of(FlagValues flags) {
            for (String name : List.of("cert", "key", "cacert")) {
                if (flags.isSet(name) && flags.getString(name).isEmpty()) {
                    throw ExitException.badArguments(
                            "empty string is passed to --" + name + " option");
                }
            }
            // The SRV domain is verified as the server name only if insecure discovery is disabled.
            String name =
                    flags.getBoolean("insecure-discovery") ? "" : flags.getString("discovery-srv");
            return new TlsOptions(
                    flags.getString("cert"),
                    flags.getString("key"),
                    flags.getString("cacert"),
                    !flags.getBoolean("insecure-transport"),
                    flags.getBoolean("insecure-skip-tls-verify"),
                    name);
        }

        Optional<ClientTlsConfig> toClientTlsConfig() {
            boolean hasFiles = !(cert.isEmpty() && key.isEmpty() && cacert.isEmpty());
            if (!hasFiles && serverName.isEmpty() && !required && !skipVerify) {
                return Optional.empty();
            }
            if (cert.isEmpty() != key.isEmpty()) {
                throw ExitException.badArguments(
                        "KeyFile and CertFile must both be present[key: "
                                + Redaction.maskUrlCredentials(key)
                                + ", cert: "
                                + cert
                                + "]");
            }
            var tls =
                    ClientTlsConfig.builder()
                            .trustedCa(requireReadableFile(cacert).orElse(null))
                            .certificate(requireReadableFile(cert).orElse(null))
                            .key(requireReadableFile(key).orElse(null))
                            .insecureSkipVerify(skipVerify)
                            .serverName(serverName.isEmpty() ? null : serverName)
                            .build();
            requireValidKeyPair(tls.certificate(), tls.key());
            return Optional.of(tls);
        }

        /** Fails before connecting, as etcd does. Skips pipes, which can be read only once. */
        private static void requireValidKeyPair(Optional<Path> cert, Optional<Path> key) {
            if (cert.filter(Files::isRegularFile).isEmpty()) return;
            if (key.filter(Files::isRegularFile).isEmpty()) return;
            try {
                ClientSslContexts.checkKeyPair(cert.get(), key.get());
            } catch (IOException | GeneralSecurityException e) {
                throw ExitException.badArguments(
                        Latin1Strings.encodeUtf8(String.valueOf(e.getMessage())));
            }
        }

        private static Optional<Path> requireReadableFile(String name) {
            if (name.isEmpty()) return Optional.empty();
            Path path = Path.of(Latin1Strings.decodeUtf8(name));
            if (name.startsWith("pkcs11:")) return Optional.of(path);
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
