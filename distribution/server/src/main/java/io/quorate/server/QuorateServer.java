package io.quorate.server;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.common.ConfigException;
import io.quorate.api.proto.AlarmMember;
import io.quorate.engine.node.Node;
import io.quorate.engine.server.EmbeddedRestore;
import io.quorate.engine.server.LibraryVersions;
import io.quorate.engine.server.ManagedServer;
import io.quorate.engine.server.PausableServer;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.service.http.HealthChecks.Probe;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.server.config.ConfigLoader;
import io.quorate.server.internal.RunningServer;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A cluster member in this JVM, like that of etcd's {@code embed} package. Thread-safe.
 *
 * {@snippet :
 * try (var server = QuorateServer.builder().set("data-dir", "data").start();
 *         Client client = server.client()) {
 *     server.ready().join();
 *     client.kv().put("greeting", "hello");
 * }
 * }
 *
 * <p>{@link java.util.ServiceLoader} finds its storage, transport and other providers among the
 * application's dependencies. A running member keeps the JVM alive. It installs no shutdown hook,
 * so the application should {@link #close} it before it exits. Acknowledged writes are durable
 * either way.
 *
 * <p>Listeners and the dependent stages of futures never run on a thread that the member needs, so
 * they may block, throw or close the member.
 */
public final class QuorateServer implements AutoCloseable {
    private final LeadershipEvents events;
    private final PausableServer runs;
    private final RunningServer server;

    /** The node that was last ready. Automatic membership can replace it. */
    private volatile @Nullable Node node;

    /** Starts a member. Tests use {@code beforeServing} to reach its node. */
    QuorateServer(
            ServerConfig config,
            Consumer<Node> beforeServing,
            List<Consumer<Leadership>> listeners) {
        this.events = new LeadershipEvents(listeners);
        this.runs =
                new PausableServer(
                        () -> ManagedServer.start(config, beforeServing.andThen(this::observe)));
        this.server = RunningServer.of(runs, config, events::close);
    }

    /** Returns a builder with etcd's defaults, except that the member compacts its history. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns the names of all flags that {@link Builder#set(String, String)} accepts. */
    public static List<String> flagNames() {
        return SettingCatalog.ACCEPTED.stream().map(Setting::name).toList();
    }

    /**
     * Returns whether an empty value of a flag must be passed to the builder, because the flag's
     * default could do harm in its place. A framework may treat other empty values as absent.
     *
     * @param flag the name without leading dashes; the result is false for an unknown flag
     */
    public static boolean isEmptyValueSignificant(String flag) {
        return SettingCatalog.find(flag)
                .filter(setting ->
                        setting.has(Setting.Trait.EMPTY_IS_NOT_ABSENT)
                                || setting.has(Setting.Trait.NEVER_EMPTY))
                .isPresent();
    }

    private void observe(Node readyNode) {
        node = readyNode;
        long memberId = readyNode.cluster().memberId();
        readyNode
                .cluster()
                .onLeaderChange(leaderId -> events.publish(new Leadership(memberId, leaderId)));
    }

    /**
     * Returns a read-only future that completes when the member first serves requests, which
     * requires a quorum. It fails if the member stops before that. A learner serves some requests
     * too, so use {@link #readiness} for health checks and rolling updates.
     */
    public CompletableFuture<Void> ready() {
        return server.ready();
    }

    /**
     * Returns a read-only future that completes when the member has stopped and released its ports
     * and its data directory. It completes normally after {@link #close}, and after the member's
     * removal from the cluster unless the membership is automatic. After a fatal error, such as a
     * disk failure, it fails with that error.
     */
    public CompletableFuture<Void> terminated() {
        return server.terminated();
    }

    /**
     * Runs the checks of {@code /readyz}. A ready member serves linearizable reads, votes or is a
     * read replica, and is connected to every running voter. A rolling update must wait for this
     * before it stops the next member.
     *
     * <p>As in etcd, a cluster-wide {@code NOSPACE} alarm does not make a member unready, because
     * the recovery needs reads and deletions. Check the {@link #alarms} too.
     *
     * <p>Takes a round trip to the leader. If the member has lost its leader, it blocks for up to
     * the request timeout, which is 7 seconds by default.
     *
     * @throws CancellationException if the thread is interrupted; it keeps that status
     */
    public Health readiness() {
        return probe(Probe.READYZ);
    }

    /**
     * Runs the check of {@code /livez}, which is a local read. It fails if the member has stopped
     * or its disk is stalled. A member that waits for its peers is live, because a restart would
     * not help it.
     *
     * @throws CancellationException if the thread is interrupted; it keeps that status
     */
    public Health liveness() {
        return probe(Probe.LIVEZ);
    }

    private Health probe(Probe probe) {
        Optional<String> failure = server.server().probe(probe);
        return new Health(failure.isEmpty(), failure.orElse(""));
    }

    /**
     * Returns the active alarms that this member knows of, or none while it does not run. Needs
     * neither a quorum nor credentials. Under {@code NOSPACE}, writes that add data fail. Under
     * {@code CORRUPT}, all writes fail.
     *
     * @throws CancellationException if the thread is interrupted; it keeps that status
     */
    public List<AlarmMember> alarms() {
        return server.server().alarms().stream()
                .map(alarm ->
                        AlarmMember.newBuilder()
                                .setMemberID(alarm.memberId())
                                .setAlarmValue(alarm.type())
                                .build())
                .toList();
    }

    /**
     * Returns the content of {@code /metrics}, in the Prometheus text format 0.0.4. Needs no port.
     * It is empty once the member has begun to stop.
     *
     * @throws CancellationException if the thread is interrupted; it keeps that status
     */
    public String metrics() {
        return server.server().metrics();
    }

    /** Returns the member's current view of the leader. Never blocks. */
    public Leadership leadership() {
        return events.latest();
    }

    /** Creates a client without credentials; see {@link #client(ClientConfig)}. */
    public Client client() {
        return client(ClientConfig.builder().build());
    }

    /**
     * Creates a client that calls this member without a socket, like etcd's {@code v3client}. Share
     * it among threads, and close it when done. Its requests wait until the member is ready, and
     * pass the same authorization, admission, audit and limits as any other. They fail with {@code
     * UNAVAILABLE} once the member has stopped, and with {@code FAILED_PRECONDITION} while
     * automatic membership excludes this instance.
     *
     * @param config credentials, timeouts and size limits; its endpoints and TLS settings are
     *     ignored
     */
    public Client client(ClientConfig config) {
        return Clients.over(new RpcClient(config, server.server().channel()));
    }

    /**
     * Stops the member until {@link #resume}, so that another one can use its ports and its data
     * directory. The member does not count as {@link #terminated}, and the calls of its clients
     * wait. Those in flight get no grace period. A backend that is not durable loses its data.
     * Idempotent.
     */
    public void pause() {
        runs.pause();
    }

    /**
     * Starts a paused member again, and does not wait until it is ready. Does nothing otherwise.
     *
     * @throws IllegalStateException as {@link Builder#start} does; the member then stays paused
     */
    public void resume() {
        try {
            runs.resume();
        } catch (ConfigException | StorageException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    /**
     * Stops the member gracefully, and waits until it has {@link #terminated}. Requests in flight
     * get a grace period, and a leader transfers its leadership. Idempotent. Does not throw the
     * error of a member that has failed.
     */
    @Override
    public void close() {
        server.close();
    }

    /**
     * Like {@link #close}, for the shutdown of a whole cluster, in which a leadership transfer
     * would wait for a member that is stopping too.
     */
    public void closeWithoutLeadershipTransfer() {
        Node current = node;
        if (current != null) current.skipLeadershipTransfer();
        close();
    }

    /**
     * Collects the flags of a member, which are those of {@code bin/etcd}. The last value of a flag
     * wins, except that plugin settings and feature gates accumulate. {@code ETCD_*} environment
     * variables are not read. Not thread-safe.
     */
    public static final class Builder {
        private final List<String> arguments = new ArrayList<>();
        private final List<Consumer<Leadership>> listeners = new ArrayList<>();

        private Builder() {}

        /**
         * Sets a flag. With {@code none} for {@code listen-client-urls}, no client port is opened.
         * {@link #start} rejects an unknown flag and an invalid value.
         *
         * @param flag the name without leading dashes, such as {@code data-dir}
         * @param value the text that would follow the flag on a command line
         */
        public Builder set(String flag, String value) {
            Objects.requireNonNull(flag, "flag");
            return flags("--" + flag + "=" + Objects.requireNonNull(value, flag));
        }

        /** Sets a flag to a number in the flag's own unit, such as bytes or milliseconds. */
        public Builder set(String flag, long value) {
            return set(flag, Long.toString(value));
        }

        /** Sets a flag to {@code true} or {@code false}. */
        public Builder set(String flag, boolean value) {
            return set(flag, Boolean.toString(value));
        }

        /**
         * Sets a flag to a duration. It is converted to milliseconds for {@code heartbeat-interval}
         * and {@code election-timeout}, and to seconds for {@code auth-token-ttl}. For {@code
         * auto-compaction-retention}, use a duration only in the {@code periodic} mode.
         *
         * @throws IllegalArgumentException if the flag does not take a duration, or the value is
         *     not a whole number of the flag's unit or exceeds 292 years
         */
        public Builder set(String flag, Duration value) {
            return set(flag, FlagValues.format(flag, value));
        }

        /**
         * Sets a flag to a file or directory.
         *
         * @throws IllegalArgumentException if the path is not of the default file system
         */
        public Builder set(String flag, Path value) {
            return set(flag, FlagValues.format(flag, value));
        }

        /**
         * Sets a flag to a list, whose elements are joined with commas. A flag for plugin settings,
         * such as {@code storage-setting}, is repeated for each element instead. An empty list for
         * {@code listen-client-urls} opens no client port.
         *
         * @throws IllegalArgumentException if an element that would be joined contains a comma
         */
        public Builder set(String flag, List<String> values) {
            FlagValues.format(flag, List.copyOf(values)).forEach(text -> set(flag, text));
            return this;
        }

        /** Adds command-line arguments, such as {@code --name=a}. */
        public Builder flags(String... commandLine) {
            arguments.addAll(List.of(commandLine));
            return this;
        }

        /**
         * Selects an etcd configuration file in YAML. Unlike in {@code bin/etcd}, flags override
         * it.
         */
        public Builder configFile(Path file) {
            return set("config-file", file);
        }

        /**
         * Adds a listener for the leader at the time that the member becomes ready, and for each
         * later change, including the loss of the leader when the member stops. One thread calls
         * all listeners in order. If they fall 64 changes behind, the oldest are skipped. Their
         * exceptions are logged.
         */
        public Builder onLeaderChange(Consumer<Leadership> listener) {
            listeners.add(Objects.requireNonNull(listener, "listener"));
            return this;
        }

        /**
         * Validates the flags, opens the data directory and binds the ports. Does not wait until
         * the member is {@link QuorateServer#ready}, but a first start waits for token or DNS
         * discovery. A failed start leaves nothing open. May be called again, to restart a member
         * that has terminated.
         *
         * <p>With automatic membership, the ports and the data are opened later. An error is then
         * logged, and reported by {@link QuorateServer#terminated} and {@link
         * QuorateServer#liveness}.
         *
         * @throws IllegalArgumentException if a flag or the configuration file is invalid
         * @throws IllegalStateException if a provider is missing, a library has an unsupported
         *     version, or a port, a certificate or the data cannot be used
         */
        public QuorateServer start() {
            try {
                LibraryVersions.check();
                return new QuorateServer(loadConfig(), _ -> {}, listeners);
            } catch (ConfigException | StorageException e) {
                throw new IllegalStateException(e.getMessage(), e);
            }
        }

        /**
         * Creates this member's data directory from a snapshot, like {@code etcdutl snapshot
         * restore}. Blocks until the data is durable. Afterwards, call {@link #start}.
         *
         * <p>The result is a member of a new cluster. Its members are those of {@code
         * initial-cluster}, or the desired voters of automatic membership. Restore each of them
         * from the same snapshot. Members that were restored from different data get different
         * cluster IDs, and refuse each other.
         *
         * <p>The cluster starts at a revision above all that the old cluster had, so fencing tokens
         * keep rising. Its history is compacted, and its restored leases cannot be renewed.
         *
         * @param snapshot a file from {@link io.quorate.api.client.MaintenanceClient#saveSnapshot}
         *     or {@code etcdctl snapshot save}
         * @throws IllegalArgumentException if a flag is invalid
         * @throws IllegalStateException if the data directory is not empty, the members are not
         *     known, the snapshot is missing or corrupt, or the data cannot be written. Existing
         *     data is never changed, and a failed restore can be repeated
         */
        public void restore(Path snapshot) {
            restoreWithTokenSuffix(snapshot, "");
        }

        /**
         * Like {@link #restore(Path)}, but the IDs of the new cluster also depend on a time. They
         * then differ from those of an earlier restore of the same snapshot, so automatic
         * membership can replace a member that still has the data of that restore.
         *
         * @param recoveryTime identifies this recovery; the same for all members
         */
        public void restore(Path snapshot, Instant recoveryTime) {
            restoreWithTokenSuffix(
                    snapshot, "-" + Objects.requireNonNull(recoveryTime, "recoveryTime"));
        }

        private void restoreWithTokenSuffix(Path snapshot, String tokenSuffix) {
            Objects.requireNonNull(snapshot, "snapshot");
            try {
                LibraryVersions.check();
                EmbeddedRestore.run(loadConfig(), snapshot, tokenSuffix);
            } catch (ConfigException | StorageException e) {
                throw new IllegalStateException(e.getMessage(), e);
            }
        }

        /** Parses and validates the flags. */
        ServerConfig loadConfig() {
            try {
                return ConfigLoader.loadEmbedded(arguments);
            } catch (ConfigException e) {
                throw new IllegalArgumentException(e.getMessage(), e);
            }
        }
    }
}
