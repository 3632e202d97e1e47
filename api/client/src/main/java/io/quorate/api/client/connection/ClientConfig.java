package io.quorate.api.client.connection;

import static java.util.Objects.requireNonNull;

import io.quorate.api.client.endpoint.ClientEndpoint;
import io.quorate.api.tls.CredentialsDirectory;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

import javax.net.ssl.SSLContext;

/**
 * The configuration of a {@code Client}. Immutable. The defaults suit a cluster in one region, and
 * let the client survive a bad member.
 *
 * {@snippet :
 * var config = ClientConfig.builder()
 *         .endpoints("https://a:2379", "https://b:2379", "https://c:2379")
 *         .tls(sslContext)
 *         .credentials("app", password)
 *         .build();
 * }
 */
public final class ClientConfig {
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

    private final List<String> endpoints;
    private final @Nullable ClientTlsConfig tls;
    private final @Nullable Credentials credentials;
    private final @Nullable String authToken;
    private final Duration connectTimeout;
    private final Duration callTimeout;
    private final Duration retryTimeout;
    private final Duration initialBackoff;
    private final Duration maxBackoff;
    private final Duration keepAliveInterval;
    private final Duration keepAliveTimeout;
    private final boolean keepAliveWithoutCalls;
    private final int maxSendBytes;
    private final int maxReceiveBytes;
    private final String namespace;
    private final Duration sessionTtl;
    private final @Nullable String owner;

    private ClientConfig(Builder builder) {
        endpoints = builder.endpoints;
        tls = builder.tls;
        credentials = builder.credentials;
        authToken = builder.authToken;
        connectTimeout = builder.connectTimeout;
        callTimeout = builder.callTimeout;
        retryTimeout = builder.retryTimeout;
        initialBackoff = builder.initialBackoff;
        maxBackoff = builder.maxBackoff;
        keepAliveInterval = builder.keepAliveInterval;
        keepAliveTimeout = builder.keepAliveTimeout;
        keepAliveWithoutCalls = builder.keepAliveWithoutCalls;
        maxSendBytes = builder.maxSendBytes;
        maxReceiveBytes = builder.maxReceiveBytes;
        namespace = builder.namespace;
        sessionTtl = builder.sessionTtl;
        owner = builder.owner;
    }

    /**
     * Returns the default configuration for the given endpoints.
     *
     * @throws IllegalArgumentException if there is no endpoint, or one is malformed
     */
    public static ClientConfig of(String... endpoints) {
        return builder().endpoints(endpoints).build();
    }

    /**
     * Returns the default configuration for a directory that {@code etcdctl credentials create} has
     * written. The endpoints are read now, and the certificates when a client connects.
     *
     * @throws IOException if the directory has no readable file {@code endpoints}
     * @throws IllegalArgumentException if an endpoint is malformed
     */
    public static ClientConfig fromDirectory(Path directory) throws IOException {
        var files = new CredentialsDirectory(directory);
        return builder()
                .endpoints(files.readEndpoints())
                .tls(
                        ClientTlsConfig.forMutualTls(
                                files.caFile(), files.certificateFile(), files.keyFile()))
                .build();
    }

    /** Returns a builder with the defaults. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns a builder with the settings of this configuration. */
    public Builder toBuilder() {
        var builder = new Builder();
        builder.endpoints = endpoints;
        builder.tls = tls;
        builder.credentials = credentials;
        builder.authToken = authToken;
        builder.connectTimeout = connectTimeout;
        builder.callTimeout = callTimeout;
        builder.retryTimeout = retryTimeout;
        builder.initialBackoff = initialBackoff;
        builder.maxBackoff = maxBackoff;
        builder.keepAliveInterval = keepAliveInterval;
        builder.keepAliveTimeout = keepAliveTimeout;
        builder.keepAliveWithoutCalls = keepAliveWithoutCalls;
        builder.maxSendBytes = maxSendBytes;
        builder.maxReceiveBytes = maxReceiveBytes;
        builder.namespace = namespace;
        builder.sessionTtl = sessionTtl;
        builder.owner = owner;
        return builder;
    }

    /** Returns the value of {@link Builder#endpoints(List)}. */
    public List<String> endpoints() {
        return endpoints;
    }

    /** Returns the value of {@link Builder#tls(ClientTlsConfig)}. */
    public Optional<ClientTlsConfig> tls() {
        return Optional.ofNullable(tls);
    }

    /** Returns the value of {@link Builder#credentials}. */
    public Optional<Credentials> credentials() {
        return Optional.ofNullable(credentials);
    }

    /** Returns the value of {@link Builder#authToken}. */
    public Optional<String> authToken() {
        return Optional.ofNullable(authToken);
    }

    /** Returns the value of {@link Builder#connectTimeout}. */
    public Duration connectTimeout() {
        return connectTimeout;
    }

    /** Returns the value of {@link Builder#callTimeout}. */
    public Duration callTimeout() {
        return callTimeout;
    }

    /** Returns the value of {@link Builder#retryTimeout}. */
    public Duration retryTimeout() {
        return retryTimeout;
    }

    /** Returns the first value of {@link Builder#backoff}. */
    public Duration initialBackoff() {
        return initialBackoff;
    }

    /** Returns the second value of {@link Builder#backoff}. */
    public Duration maxBackoff() {
        return maxBackoff;
    }

    /** Returns the interval of {@link Builder#keepAlive}. */
    public Duration keepAliveInterval() {
        return keepAliveInterval;
    }

    /** Returns the timeout of {@link Builder#keepAlive}. */
    public Duration keepAliveTimeout() {
        return keepAliveTimeout;
    }

    /** Returns the value of {@link Builder#keepAliveWithoutCalls}. */
    public boolean keepAliveWithoutCalls() {
        return keepAliveWithoutCalls;
    }

    /** Returns the value of {@link Builder#maxSendBytes}. */
    public int maxSendBytes() {
        return maxSendBytes;
    }

    /** Returns the value of {@link Builder#maxReceiveBytes}. */
    public int maxReceiveBytes() {
        return maxReceiveBytes;
    }

    /** Returns the value of {@link Builder#namespace}. */
    public String namespace() {
        return namespace;
    }

    /** Returns the value of {@link Builder#sessionTtl}. */
    public Duration sessionTtl() {
        return sessionTtl;
    }

    /** Returns the value of {@link Builder#owner}. The first call may look up this host's name. */
    public String owner() {
        return owner == null ? ThisProcess.NAME : owner;
    }

    private static final class ThisProcess {
        static final String NAME = ProcessHandle.current().pid() + "@" + hostName();

        private static String hostName() {
            try {
                return InetAddress.getLocalHost().getHostName();
            } catch (UnknownHostException e) {
                return Objects.requireNonNullElse(System.getenv("HOSTNAME"), "unknown-host");
            }
        }
    }

    /** Shows the endpoints and the user, and no secret. */
    @Override
    public String toString() {
        return "ClientConfig[" + endpoints + (credentials == null ? "" : ", " + credentials) + "]";
    }

    /**
     * Collects the settings of a {@link ClientConfig}. Each method throws {@link
     * IllegalArgumentException} for a value outside its range. Not thread-safe.
     */
    public static final class Builder {
        /** Keeps sums of timeouts in nanoseconds from overflowing. */
        private static final Duration LONGEST = Duration.ofDays(10 * 365);

        private List<String> endpoints = List.of();
        private @Nullable ClientTlsConfig tls;
        private @Nullable Credentials credentials;
        private @Nullable String authToken;
        private Duration connectTimeout = Duration.ofSeconds(5);
        private Duration callTimeout = Duration.ZERO;
        private Duration retryTimeout = Duration.ofSeconds(15);
        private Duration initialBackoff = Duration.ofMillis(50);
        private Duration maxBackoff = Duration.ofSeconds(2);
        private Duration keepAliveInterval = Duration.ofSeconds(10);
        private Duration keepAliveTimeout = Duration.ofSeconds(3);
        private boolean keepAliveWithoutCalls;
        private int maxSendBytes = 2 << 20;
        private int maxReceiveBytes = Integer.MAX_VALUE;
        private String namespace = "";
        private Duration sessionTtl = Duration.ofSeconds(10);
        private @Nullable String owner;

        private Builder() {}

        /** Sets the endpoints; see {@link #endpoints(List)}. */
        public Builder endpoints(String... addresses) {
            return endpoints(List.of(addresses));
        }

        /**
         * Sets the endpoints. An in-process client needs none.
         *
         * @param addresses at least one of {@code http://host:port}, {@code https://host:port},
         *     {@code host:port}, {@code unix:path} and {@code unixs:path}. A host can be a member,
         *     a name with the addresses of several members, or a TCP load balancer. Blank entries
         *     are ignored
         */
        public Builder endpoints(List<String> addresses) {
            List<String> given = addresses.stream().filter(text -> !text.isBlank()).toList();
            require(!given.isEmpty(), "no endpoints");
            given.forEach(text -> ClientEndpoint.parse(text, false));
            endpoints = given;
            return this;
        }

        /**
         * Sets the TLS configuration of {@code https} endpoints and of endpoints without a scheme.
         * Without one, {@code https} trusts the system's roots.
         */
        public Builder tls(ClientTlsConfig config) {
            tls = requireNonNull(config, "config");
            return this;
        }

        /**
         * Uses TLS with the key stores of a context; see {@link
         * ClientTlsConfig.Builder#sslContext}.
         */
        public Builder tls(SSLContext context) {
            return tls(
                    ClientTlsConfig.builder()
                            .sslContext(requireNonNull(context, "context"))
                            .build());
        }

        /** Sets the user. The client logs in on first use, and again when its token is rejected. */
        public Builder credentials(String user, String password) {
            credentials = new Credentials(user, password);
            return this;
        }

        /**
         * Sets a token that was obtained elsewhere, such as a JWT. It is never renewed.
         *
         * @param token one or more printable ASCII characters, as gRPC metadata requires
         */
        public Builder authToken(String token) {
            require(
                    token.matches("[ -~]+"),
                    "the auth token must consist of printable ASCII characters");
            authToken = token;
            return this;
        }

        /**
         * Sets the timeout for each step of connecting to one endpoint: TCP, TLS, HTTP/2 and the
         * login. After a tenth of it, the client also tries the next endpoint. The default is 5 s.
         *
         * @param timeout positive
         */
        public Builder connectTimeout(Duration timeout) {
            connectTimeout = positive(timeout, "connectTimeout");
            return this;
        }

        /**
         * Sets the timeout of each request, including its retries. It does not limit watches, or
         * waits for locks and elections.
         *
         * @param timeout zero for none, which is the default
         */
        public Builder callTimeout(Duration timeout) {
            callTimeout = notNegative(timeout, "callTimeout");
            return this;
        }

        /**
         * Sets how long after its first failure a request is still retried. Watches, lease renewals
         * and waits for locks that have started are retried without this limit. The default is 15
         * s.
         *
         * @param timeout zero for no retries
         */
        public Builder retryTimeout(Duration timeout) {
            retryTimeout = notNegative(timeout, "retryTimeout");
            return this;
        }

        /**
         * Sets the delays between retries, and between connection attempts to one endpoint. The
         * first retry is immediate. The delay then doubles from {@code initial} to {@code max}, and
         * jitter shortens it by up to half. The defaults are 50 ms and 2 s.
         *
         * @param initial positive
         * @param max at least {@code initial}
         */
        public Builder backoff(Duration initial, Duration max) {
            require(
                    max.compareTo(initial) >= 0,
                    "the maximum backoff must not be below the initial one");
            initialBackoff = positive(initial, "the initial backoff");
            maxBackoff = positive(max, "the maximum backoff");
            return this;
        }

        /**
         * Sets how the client detects a frozen member. It sends an HTTP/2 PING on a connection that
         * has RPCs and has been silent for the interval. It closes the connection if the silence
         * then lasts for the timeout. The defaults are 10 s and 3 s.
         *
         * @param interval zero disables pings. A value below 10 s counts as 10 s. The interval
         *     doubles each time that a server complains about too many pings
         * @param timeout positive
         */
        public Builder keepAlive(Duration interval, Duration timeout) {
            keepAliveInterval = notNegative(interval, "the keepalive interval");
            keepAliveTimeout = positive(timeout, "the keepalive timeout");
            return this;
        }

        /** Sets whether connections without RPCs are pinged too. Members reject such pings. */
        public Builder keepAliveWithoutCalls(boolean enabled) {
            keepAliveWithoutCalls = enabled;
            return this;
        }

        /** Sets the maximum size of a request, which must be positive. The default is 2 MiB. */
        public Builder maxSendBytes(int bytes) {
            require(bytes > 0, "maxSendBytes must be positive");
            maxSendBytes = bytes;
            return this;
        }

        /** Sets the maximum size of a response, which must be positive. The default is 2 GiB. */
        public Builder maxReceiveBytes(int bytes) {
            require(bytes > 0, "maxReceiveBytes must be positive");
            maxReceiveBytes = bytes;
            return this;
        }

        /**
         * Confines the client to the keys with a prefix, such as {@code "billing/"}. The client
         * adds it to every key, lock and election, and removes it from responses. This is not
         * access control. The default is no prefix.
         */
        public Builder namespace(String prefix) {
            namespace = requireNonNull(prefix, "prefix");
            return this;
        }

        /**
         * Sets the TTL of the sessions that the client creates for its locks, elections and
         * registrations. Others wait this long after the process has crashed. The default is 10 s.
         *
         * @param ttl positive. It is rounded up to seconds, and to the server's minimum
         */
        public Builder sessionTtl(Duration ttl) {
            sessionTtl = positive(ttl, "sessionTtl");
            return this;
        }

        /**
         * Sets the name by which an operator recognizes this client's locks. The default is {@code
         * PID@HOST}.
         *
         * @param name from 1 to 256 characters, none of which is a control character
         */
        public Builder owner(String name) {
            require(
                    name.matches("\\P{Cc}{1,256}"),
                    "the owner must have from 1 to 256 characters, and no control character");
            owner = name;
            return this;
        }

        /**
         * Returns the configuration.
         *
         * @throws IllegalArgumentException if both credentials and a token are set
         */
        public ClientConfig build() {
            require(
                    authToken == null || credentials == null,
                    "credentials and authToken are mutually exclusive");
            return new ClientConfig(this);
        }

        private static Duration positive(Duration value, String name) {
            require(value.isPositive(), name + " must be positive");
            return notNegative(value, name);
        }

        private static Duration notNegative(Duration value, String name) {
            require(!value.isNegative(), name + " must not be negative");
            return value.compareTo(LONGEST) > 0 ? LONGEST : value;
        }

        private static void require(boolean condition, String message) {
            if (!condition) throw new IllegalArgumentException(message);
        }
    }
}
