package io.quorate.api.client.connection;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;

/**
 * The configuration of a {@code Client}. Immutable: start with {@link #of} or {@link #inProcess}
 * and use the {@code with} methods.
 *
 * @param endpoints at least one of {@code http://host:port}, {@code https://host:port} or {@code
 *     host:port}. Requests are distributed round-robin, and an unreachable endpoint is skipped
 *     temporarily. Empty for an in-process client
 * @param tls applies to {@code https} endpoints and to endpoints without a scheme. If empty, {@code
 *     https} uses the default trust roots
 * @param credentials the user name and password, which are exchanged for an auth token before the
 *     first request
 * @param authToken a token that was obtained elsewhere, such as a JWT. It is sent with every
 *     request and never renewed. Mutually exclusive with {@code credentials}
 * @param connectTimeout the timeout for connecting to one endpoint: name resolution, TCP connect
 *     and TLS handshake
 * @param callTimeout the timeout of each unary RPC, including its retries; zero for none
 * @param keepAliveInterval the idle time after which a connection with active RPCs is probed with
 *     an HTTP/2 PING; zero disables pings. Values below 10 s are raised to 10 s, because servers
 *     close connections that ping more often
 * @param keepAliveTimeout how long to wait for a response to that PING
 * @param keepAliveWithoutCalls whether to also ping connections without active RPCs
 * @param maxSendBytes the maximum size of a request message
 * @param maxReceiveBytes the maximum size of a response message
 * @param requireLeader whether a member without a leader must reject requests and cancel watches
 *     instead of serving possibly stale data
 * @param retries the maximum number of attempts after the first, for requests that are safe to
 *     retry
 * @param retryBackoff the mean delay before a retry, applied each time all endpoints have been
 *     tried
 * @param threadFactory creates one reader thread per connection and one thread per short task, such
 *     as connecting; virtual threads by default
 */
public record ClientConfig(
        List<String> endpoints,
        Optional<ClientTlsConfig> tls,
        Optional<Credentials> credentials,
        Optional<AuthToken> authToken,
        Duration connectTimeout,
        Duration callTimeout,
        Duration keepAliveInterval,
        Duration keepAliveTimeout,
        boolean keepAliveWithoutCalls,
        int maxSendBytes,
        int maxReceiveBytes,
        boolean requireLeader,
        int retries,
        Duration retryBackoff,
        ThreadFactory threadFactory) {

    /**
     * The credentials of a user. {@link #toString} omits the password.
     *
     * @param user the user name
     * @param password the password; may be empty
     */
    public record Credentials(String user, String password) {
        public Credentials {
            Objects.requireNonNull(user, "user");
            Objects.requireNonNull(password, "password");
        }

        @Override
        public String toString() {
            return "Credentials[" + user + "]";
        }
    }

    /**
     * An auth token. {@link #toString} omits the value.
     *
     * @param value one or more printable ASCII characters, as gRPC metadata requires
     */
    public record AuthToken(String value) {
        public AuthToken {
            if (!value.matches("[ -~]+")) {
                throw new IllegalArgumentException(
                        "the auth token must consist of printable ASCII characters");
            }
        }

        @Override
        public String toString() {
            return "AuthToken[redacted]";
        }
    }

    public ClientConfig {
        // Ignores blank entries, because lists built by scripts often have a trailing comma.
        endpoints = endpoints.stream().filter(endpoint -> !endpoint.isBlank()).toList();
        Objects.requireNonNull(tls, "tls");
        Objects.requireNonNull(credentials, "credentials");
        Objects.requireNonNull(threadFactory, "threadFactory");
        if (authToken.isPresent() && credentials.isPresent()) {
            throw new IllegalArgumentException("credentials and authToken are mutually exclusive");
        }
        for (String endpoint : endpoints) {
            ClientEndpoint.parse(endpoint, tls.isPresent());
        }
        if (connectTimeout.isNegative() || connectTimeout.isZero()) {
            throw new IllegalArgumentException("connectTimeout must be positive");
        }
        if (callTimeout.isNegative()
                || keepAliveInterval.isNegative()
                || keepAliveTimeout.isNegative()
                || retryBackoff.isNegative()) {
            throw new IllegalArgumentException("timeouts and intervals must not be negative");
        }
        if (maxSendBytes < 1 || maxReceiveBytes < 1 || retries < 0) {
            throw new IllegalArgumentException(
                    "message size limits must be positive, and retries must not be negative");
        }
    }

    /**
     * Returns a configuration with the defaults of etcd's clientv3: requests of at most 2 MiB,
     * responses of any size, no RPC timeout and no keepalive pings.
     *
     * @throws IllegalArgumentException if there is no endpoint, or one is malformed
     */
    public static ClientConfig of(String... endpoints) {
        return inProcess().withEndpoints(List.of(endpoints));
    }

    /** Returns the defaults of {@link #of} without endpoints, for a member in this process. */
    public static ClientConfig inProcess() {
        return new ClientConfig(
                List.of(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Duration.ofSeconds(5),
                Duration.ZERO,
                Duration.ZERO,
                Duration.ofSeconds(20),
                false,
                2 << 20,
                Integer.MAX_VALUE,
                false,
                100,
                Duration.ofMillis(25),
                Thread.ofVirtual().name("quorate-client-", 0).factory());
    }

    /** Returns a copy with the given endpoints, of which there must be at least one. */
    public ClientConfig withEndpoints(List<String> newEndpoints) {
        if (newEndpoints.stream().allMatch(String::isBlank)) {
            throw new IllegalArgumentException("no endpoints");
        }
        return copyWith(builder -> builder.endpoints = newEndpoints);
    }

    /** Returns a copy with the given TLS configuration. */
    public ClientConfig withTls(ClientTlsConfig tlsConfig) {
        return copyWith(builder -> builder.tls = Optional.of(tlsConfig));
    }

    /** Returns a copy that authenticates as the given user. */
    public ClientConfig withCredentials(String user, String password) {
        return copyWith(
                builder -> builder.credentials = Optional.of(new Credentials(user, password)));
    }

    /**
     * Returns a copy with the given {@link #authToken}.
     *
     * @throws IllegalArgumentException if the token is malformed, or credentials are set
     */
    public ClientConfig withAuthToken(String token) {
        return copyWith(builder -> builder.authToken = Optional.of(new AuthToken(token)));
    }

    /** Returns a copy with the given {@link #connectTimeout} and {@link #callTimeout}. */
    public ClientConfig withTimeouts(Duration newConnectTimeout, Duration newCallTimeout) {
        return copyWith(builder -> {
            builder.connectTimeout = newConnectTimeout;
            builder.callTimeout = newCallTimeout;
        });
    }

    /** Returns a copy with the given {@link #keepAliveInterval} and {@link #keepAliveTimeout}. */
    public ClientConfig withKeepAlive(Duration interval, Duration timeout) {
        return copyWith(builder -> {
            builder.keepAliveInterval = interval;
            builder.keepAliveTimeout = timeout;
        });
    }

    /** Returns a copy with the given {@link #keepAliveWithoutCalls}. */
    public ClientConfig withKeepAliveWithoutCalls(boolean enabled) {
        return copyWith(builder -> builder.keepAliveWithoutCalls = enabled);
    }

    /** Returns a copy with the given {@link #maxSendBytes} and {@link #maxReceiveBytes}. */
    public ClientConfig withMaxMessageBytes(int sendBytes, int receiveBytes) {
        return copyWith(builder -> {
            builder.maxSendBytes = sendBytes;
            builder.maxReceiveBytes = receiveBytes;
        });
    }

    /** Returns a copy with the given {@link #requireLeader}. */
    public ClientConfig withRequireLeader(boolean require) {
        return copyWith(builder -> builder.requireLeader = require);
    }

    /** Returns a copy with the given {@link #retries} and {@link #retryBackoff}. */
    public ClientConfig withRetries(int maxRetries, Duration backoff) {
        return copyWith(builder -> {
            builder.retries = maxRetries;
            builder.retryBackoff = backoff;
        });
    }

    /** Returns a copy with the given thread factory. */
    public ClientConfig withThreadFactory(ThreadFactory factory) {
        return copyWith(builder -> builder.threadFactory = factory);
    }

    private ClientConfig copyWith(Consumer<Builder> change) {
        Builder builder = new Builder(this);
        change.accept(builder);
        return builder.build();
    }

    /** A mutable copy of a configuration. */
    private static final class Builder {
        private List<String> endpoints;
        private Optional<ClientTlsConfig> tls;
        private Optional<Credentials> credentials;
        private Optional<AuthToken> authToken;
        private Duration connectTimeout;
        private Duration callTimeout;
        private Duration keepAliveInterval;
        private Duration keepAliveTimeout;
        private boolean keepAliveWithoutCalls;
        private int maxSendBytes;
        private int maxReceiveBytes;
        private boolean requireLeader;
        private int retries;
        private Duration retryBackoff;
        private ThreadFactory threadFactory;

        private Builder(ClientConfig config) {
            endpoints = config.endpoints;
            tls = config.tls;
            credentials = config.credentials;
            authToken = config.authToken;
            connectTimeout = config.connectTimeout;
            callTimeout = config.callTimeout;
            keepAliveInterval = config.keepAliveInterval;
            keepAliveTimeout = config.keepAliveTimeout;
            keepAliveWithoutCalls = config.keepAliveWithoutCalls;
            maxSendBytes = config.maxSendBytes;
            maxReceiveBytes = config.maxReceiveBytes;
            requireLeader = config.requireLeader;
            retries = config.retries;
            retryBackoff = config.retryBackoff;
            threadFactory = config.threadFactory;
        }

        private ClientConfig build() {
            return new ClientConfig(
                    endpoints,
                    tls,
                    credentials,
                    authToken,
                    connectTimeout,
                    callTimeout,
                    keepAliveInterval,
                    keepAliveTimeout,
                    keepAliveWithoutCalls,
                    maxSendBytes,
                    maxReceiveBytes,
                    requireLeader,
                    retries,
                    retryBackoff,
                    threadFactory);
        }
    }
}
