package io.quorate.api.client.connection;

import io.quorate.api.client.Client;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;

/**
 * How a {@link Client} reaches its cluster.
 *
 * @param endpoints {@code http://host:port}, {@code https://host:port} or {@code host:port}; at
 *     least one. Calls go round them; one that does not answer is left out for a while
 * @param tls for https endpoints and those without a scheme; without it https uses the JVM's trust
 * @param credentials user and password, exchanged for a token before the first call
 * @param connectTimeout for one endpoint: name look-up, connection and TLS handshake
 * @param callTimeout deadline of each unary call, with its retries; zero for none
 * @param keepAliveInterval quiet time after which open calls are checked with a PING; zero for
 *     never. Below 10 s counts as 10 s, because servers punish more
 * @param keepAliveTimeout how long to wait for an answer to it
 * @param keepAliveWithoutCalls whether to check connections without open calls too
 * @param maxSendBytes largest request
 * @param maxReceiveBytes largest response message
 * @param requireLeader whether a member without a leader shall refuse calls and end watches, rather
 *     than serve what it has
 * @param retries attempts after the first, for calls that may be repeated
 * @param retryBackoff mean wait before another attempt, from the second round over all endpoints
 * @param threadFactory makes the threads that connect and read, one for each connection and for
 *     each short task; virtual ones unless told otherwise
 */
public record ClientConfig(
        List<String> endpoints,
        Optional<ClientTlsConfig> tls,
        Optional<Credentials> credentials,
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
     * A user of the cluster.
     *
     * @param user name
     * @param password may be empty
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

    public ClientConfig {
        // Lists of scripts end in a comma.
        endpoints = endpoints.stream().filter(endpoint -> !endpoint.isBlank()).toList();
        Objects.requireNonNull(tls, "tls");
        Objects.requireNonNull(credentials, "credentials");
        Objects.requireNonNull(threadFactory, "threads");
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("no endpoints");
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
            throw new IllegalArgumentException("a duration is negative");
        }
        if (maxSendBytes < 1 || maxReceiveBytes < 1 || retries < 0) {
            throw new IllegalArgumentException("a limit is out of range");
        }
    }

    /** clientv3's defaults: 2 MiB to send, no limit to receive, no call timeout, no PINGs. */
    public static ClientConfig of(String... endpoints) {
        return new ClientConfig(
                List.of(endpoints),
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

    public ClientConfig withEndpoints(List<String> newEndpoints) {
        return with(builder -> builder.endpoints = newEndpoints);
    }

    public ClientConfig withTls(ClientTlsConfig settings) {
        return with(builder -> builder.tls = Optional.of(settings));
    }

    public ClientConfig withCredentials(String user, String password) {
        return with(builder -> builder.credentials = Optional.of(new Credentials(user, password)));
    }

    public ClientConfig withTimeouts(Duration connect, Duration call) {
        return with(builder -> {
            builder.connectTimeout = connect;
            builder.callTimeout = call;
        });
    }

    public ClientConfig withKeepAlive(Duration interval, Duration timeout) {
        return with(builder -> {
            builder.keepAliveInterval = interval;
            builder.keepAliveTimeout = timeout;
        });
    }

    public ClientConfig withKeepAliveWithoutCalls(boolean enabled) {
        return with(builder -> builder.keepAliveWithoutCalls = enabled);
    }

    public ClientConfig withLimits(int sendBytes, int receiveBytes) {
        return with(builder -> {
            builder.maxSendBytes = sendBytes;
            builder.maxReceiveBytes = receiveBytes;
        });
    }

    public ClientConfig withRequireLeader(boolean require) {
        return with(builder -> builder.requireLeader = require);
    }

    public ClientConfig withRetries(int attempts, Duration backoff) {
        return with(builder -> {
            builder.retries = attempts;
            builder.retryBackoff = backoff;
        });
    }

    public ClientConfig withThreads(ThreadFactory factory) {
        return with(builder -> builder.threadFactory = factory);
    }

    private ClientConfig with(Consumer<Builder> change) {
        Builder builder = new Builder(this);
        change.accept(builder);
        return builder.build();
    }

    /** A configuration while it is changed. */
    private static final class Builder {
        private List<String> endpoints;
        private Optional<ClientTlsConfig> tls;
        private Optional<Credentials> credentials;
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
