package io.quorate.engine.server;

import static io.quorate.engine.server.StartException.wrapConfigErrors;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.PLUGINS_DIR;
import static io.quorate.engine.settings.SiteSettings.REPLICA;

import io.helidon.webserver.http.HttpService;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.grpc.server.InProcessChannel;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.Participation;
import io.quorate.engine.node.automation.Activity;
import io.quorate.engine.node.automation.Activity.Progress;
import io.quorate.engine.node.automation.LocalMember;
import io.quorate.engine.node.automation.MembershipController;
import io.quorate.engine.node.automation.Origin;
import io.quorate.engine.node.automation.PeerStatus;
import io.quorate.engine.raft.LostEntriesException;
import io.quorate.engine.server.automation.AutomationConfig;
import io.quorate.engine.server.automation.FileVolume;
import io.quorate.engine.server.automation.ProgressReporter;
import io.quorate.engine.server.automation.StandbyListeners;
import io.quorate.engine.server.automation.StatusExchange;
import io.quorate.engine.server.automation.StoredBackups;
import io.quorate.engine.server.bootstrap.MembershipDiscovery;
import io.quorate.engine.server.config.DiscoverySelection;
import io.quorate.engine.server.config.MembershipSecret;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.lifecycle.ServerLifecycle;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.process.ResourceLimits;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.service.http.HealthChecks.Probe;
import io.quorate.engine.state.compat.UnsupportedEntryException;
import io.quorate.engine.state.model.Alarm;
import io.quorate.spi.discovery.DesiredMembership;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.MembershipSource;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * A process with automatic membership (ADR 45). One thread runs a {@link MembershipController},
 * which starts an {@link EtcdServer} whenever there is a member to run. In between, {@link
 * StandbyListeners} answer probes and peers. Thread-safe.
 */
public final class ManagedServer implements Server {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private static final Duration MIN_INTERVAL = Duration.ofMillis(25);
    private static final Duration ACTIVE_INTERVAL = Duration.ofMillis(200);
    private static final Duration STABLE_INTERVAL = Duration.ofSeconds(1);

    /** How long {@link #close} lets a round continue before it interrupts it. */
    private static final Duration ROUND_GRACE_PERIOD = Duration.ofSeconds(2);

    private final MemberScope scope = MemberScope.current();
    private final Thread thread;
    private final PluginRegistry plugins;
    private final MembershipSource source;
    private final Consumer<Node> beforeServing;
    private final FileVolume volume;
    private final StatusExchange exchange;
    private final StandbyListeners standby;
    private final ProgressReporter progress = new ProgressReporter();

    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();
    private final AtomicBoolean closing = new AtomicBoolean();

    private volatile @Nullable EtcdServer current;

    /** Whether the cluster has removed the last member, and callers must not wait for the next. */
    private volatile boolean removed;

    // Used only by the membership thread.
    private @Nullable Progress lastProgress;
    private long intervalNanos;

    private ManagedServer(
            ServerConfig config,
            PluginRegistry plugins,
            MembershipSource source,
            Consumer<Node> beforeServing) {
        AutomationConfig.checkStorage(config, plugins);
        DataDirectory.requireNoMisplacedData(config.dataDir());

        if (config.get(REPLICA)) requireReplicaSupport(source);
        // Reports a bad password file now, and not when the cluster has formed.
        var _ = RootAccount.read(config);
        // The listeners need the certificate before a member starts.
        var _ = wrapConfigErrors(() -> ClusterAuthority.open(config));
        ServerTls tls = wrapConfigErrors(() -> ServerTls.of(config));
        StartException.runWrappingConfigErrors(() -> TlsSettingsCheck.run(config));
        this.plugins = plugins;
        this.source = source;
        this.beforeServing = beforeServing;
        this.volume = new FileVolume(MemberLayout.of(config));
        this.exchange =
                new StatusExchange(
                        tls.peer(),
                        MembershipSecret.of(config),
                        AutomationConfig.clusterFlags(config));
        this.standby = new StandbyListeners(config, tls, progress);
        this.thread = Thread.ofPlatform().daemon().name("membership").unstarted(() -> run(config));
        scope.onFatalError(this::fail);
        scope.own(standby);
        standby.openProbes();
    }

    /**
     * Starts automatic membership if the discovery plugin selects it, and otherwise a member as by
     * {@link EtcdServer#start(ServerConfig, Consumer)}. The former returns as soon as probes are
     * served, and reports later errors through {@link #terminated}.
     */
    public static Server start(ServerConfig config, Consumer<Node> beforeServing) {
        if (config.get(DISCOVERY_PLUGIN).isEmpty()) return EtcdServer.start(config, beforeServing);
        return ResourceLimits.scopeOf(config).start(() -> startWithPlugin(config, beforeServing));
    }

    private static Server startWithPlugin(ServerConfig config, Consumer<Node> beforeServing) {
        ServerConfig named = AutomationConfig.withName(config);
        PluginRegistry plugins =
                wrapConfigErrors(() -> PluginRegistry.load(config.get(PLUGINS_DIR)));
        Optional<MembershipSource> source = MembershipDiscovery.openSource(named, plugins);
        if (source.isEmpty()) {
            DiscoverySelection.requireAdvertisedClientUrls(config.settings());
            var mode = new ManualStart(config, Optional.of(plugins));
            EtcdServer server = EtcdServer.start(config, mode, beforeServing);
            server.scope.own(MemberScope.current());
            return server;
        }
        ManagedServer server =
                wrapConfigErrors(
                        () -> new ManagedServer(named, plugins, source.get(), beforeServing));
        server.thread.start();
        return server;
    }

    private static void requireReplicaSupport(MembershipSource source) {
        try {
            var _ = source.localReplicaUrl();
        } catch (DiscoveryException notKnownYet) {
            // The membership thread asks again, and reports it.
        } catch (IllegalArgumentException e) {
            throw new ConfigException(e.getMessage(), e);
        }
    }

    private void run(ServerConfig named) {
        try (exchange;
                standby) {
            Optional<MemberUrl> peerUrl = awaitPeerUrl(named.get(REPLICA));
            if (peerUrl.isEmpty()) return;
            var rounds =
                    new Rounds(AutomationConfig.withPeerUrl(named, peerUrl.get()), peerUrl.get());
            do {
                rounds.runOne();
            } while (pause());
        } catch (RuntimeException | Error e) {
            if (!closing.get()) fail(e);
        }
    }

    private Optional<MemberUrl> awaitPeerUrl(boolean replica) {
        do {
            try {
                return Optional.of(
                        MemberUrl.parse(
                                replica ? source.localReplicaUrl() : source.localPeerUrl()));
            } catch (DiscoveryException e) {
                reportUnknownConfiguration(e);
            }
        } while (pause());
        return Optional.empty();
    }

    private void reportUnknownConfiguration(DiscoveryException e) {
        progress.setDesiredSize(0);
        progress.report(Activity.WAITING_FOR_CONFIGURATION.because(String.valueOf(e.getMessage())));
    }

    /**
     * Waits for the next round, and returns whether there is one. One step usually enables the
     * next, so the wait is short after a change and doubles from then on.
     */
    private boolean pause() {
        Progress now = progress.current();
        Duration max = now.activity() == Activity.STABLE ? STABLE_INTERVAL : ACTIVE_INTERVAL;
        intervalNanos =
                now.equals(lastProgress)
                        ? Math.min(2 * intervalNanos, max.toNanos())
                        : MIN_INTERVAL.toNanos();
        lastProgress = now;
        LockSupport.parkNanos(intervalNanos);
        return !closing.get() && !terminated.isDone();
    }

    private static StoredBackups.Serving servingState(EtcdServer server) {
        return new StoredBackups.Serving(
                server.node().cluster().clusterId(), server.node().state().revision());
    }

    private void fail(Throwable cause) {
        ready.completeExceptionally(cause);
        terminated.completeExceptionally(cause);
    }

    /**
     * An entry that this release cannot apply is reported like corruption, but the data is intact.
     */
    private static boolean isCorruption(@Nullable Throwable failure) {
        return failure instanceof LostEntriesException
                || (failure instanceof StorageException.CorruptionException
                        && !(failure.getCause() instanceof UnsupportedEntryException));
    }

    @Override
    public InProcessChannel channel() {
        return new InProcessChannel(
                () -> Optional.ofNullable(current).flatMap(s -> s.channel().server().get()),
                () -> stopReason().isPresent(),
                () -> stopReason().or(this::exclusionReason));
    }

    private Optional<String> stopReason() {
        if (terminated.state() == Future.State.FAILED) {
            return Optional.of(ServerLifecycle.failureReason(terminated.exceptionNow()));
        }
        return closing.get() ? Optional.of(ServerLifecycle.STOPPED) : Optional.empty();
    }

    /**
     * Returns why this process has no member and must not expect one. The callers of a process that
     * is joining its cluster wait instead.
     */
    private Optional<String> exclusionReason() {
        if (current != null) return Optional.empty();
        Progress now = progress.current();
        if (removed) {
            return Optional.of("this instance was removed from the cluster: " + now.description());
        }
        return now.activity() == Activity.NOT_DESIRED
                ? Optional.of("this instance is not a member of the cluster: " + now.description())
                : Optional.empty();
    }

    /** Returns the member, unless it has begun to stop. Another one can take its place. */
    private Optional<EtcdServer> running() {
        return Optional.ofNullable(current).filter(server -> !server.isStopped());
    }

    @Override
    public Optional<String> probe(Probe probe) {
        Optional<EtcdServer> member = running();
        if (member.isPresent()) {
            Optional<String> failure = member.get().probe(probe);
            if (!member.get().isStopped()) return failure;
        }
        return stopReason().or(() -> standby.failure(probe));
    }

    @Override
    public List<Alarm> alarms() {
        return running().map(EtcdServer::alarms).orElse(List.of());
    }

    @Override
    public String metrics() {
        if (stopReason().isPresent()) return "";
        return running().map(EtcdServer::metrics).orElseGet(standby::metrics);
    }

    @Override
    public CompletableFuture<Void> ready() {
        return ready.copy();
    }

    @Override
    public CompletableFuture<Void> terminated() {
        return terminated.copy();
    }

    /**
     * Stops the running member. A process does not wait for a start or a restore, which are atomic.
     * An embedded server interrupts them, and waits.
     */
    @Override
    public synchronized void close() {
        if (!closing.compareAndSet(false, true)) return;
        try {
            EtcdServer server = current;
            if (server != null) server.close();
        } finally {
            if (scope.isEmbedded()) stopRounds();
            ready.cancel(false);
            terminated.complete(null);
        }
    }

    private void stopRounds() {
        LockSupport.unpark(thread);
        boolean interrupted = false;
        while (thread.isAlive() && thread != Thread.currentThread()) {
            try {
                if (!thread.join(ROUND_GRACE_PERIOD)) thread.interrupt();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        scope.close();
        if (interrupted) Thread.currentThread().interrupt();
    }

    /** Connects the controller to this process. Used only by the membership thread. */
    private final class Rounds implements LocalMember.Starter {
        private final ServerConfig config;
        private final MembershipController controller;
        private final HttpService endpoint;
        private final String peerUrl;

        Rounds(ServerConfig config, MemberUrl peerUrl) {
            this.peerUrl = peerUrl.text();
            this.config = config;
            this.controller =
                    new MembershipController(
                            config.get(NAME),
                            peerUrl.text(),
                            volume,
                            new StoredBackups(
                                    config,
                                    plugins,
                                    volume,
                                    () ->
                                            Optional.ofNullable(current)
                                                    .map(ManagedServer::servingState)),
                            this,
                            new SecureRandom(),
                            System::nanoTime,
                            progress::report);
            this.endpoint = exchange.endpoint(controller::respond);
            // The port also keeps a second process with this configuration away from the data.
            standby.openPeerPorts(endpoint);
        }

        void runOne() {
            DesiredMembership desired;
            try {
                desired = source.desired();
            } catch (DiscoveryException e) {
                var statuses = askPeers(Optional.empty());
                if (!closing.get()) controller.stepWithoutConfiguration(statuses);
                reportUnknownConfiguration(e);
                return;
            }
            progress.setDesiredSize(desired.size());
            if (!config.get(REPLICA) && !desired.peerUrls().contains(peerUrl)) requireSamePeerUrl();
            var statuses = askPeers(Optional.of(desired));
            var replicas = exchange.poll(controller.replicasToAsk(desired), controller.request());
            // The step that stops a removed member does not report what the process waits for.
            boolean wasRemoved = controller.isRemoved();
            if (!closing.get()) controller.step(desired, statuses, replicas);
            // A process that has not served yet may have been started in order to rejoin.
            removed =
                    wasRemoved
                            && controller.isRemoved()
                            && (ready.isDone() || leaderDesiresFewer(desired, statuses));
        }

        private static boolean leaderDesiresFewer(
                DesiredMembership desired, Map<String, PeerStatus> statuses) {
            return statuses.values().stream()
                    .anyMatch(status ->
                            status instanceof PeerStatus.Running peer
                                    && peer.leader()
                                    && peer.desiresFewerThan(desired.size()));
        }

        private Map<String, PeerStatus> askPeers(Optional<DesiredMembership> desired) {
            List<String> expected =
                    desired.stream()
                            .flatMap(known -> known.desiredUrls().stream())
                            .filter(url -> !url.equals(peerUrl))
                            .toList();
            var statuses =
                    exchange.ask(controller.peersToAsk(desired), expected, controller.request());
            boolean isPendingMember =
                    controller.status().orElse(null) instanceof PeerStatus.Waiting;
            if (isPendingMember || !volume.recordsPlugins()) {
                AutomationConfig.checkClusterFlags(config, exchange::peerValues);
            }
            return statuses;
        }

        /**
         * Ends the process if its host has a new address, because its URLs are fixed at its start.
         */
        private void requireSamePeerUrl() {
            String now;
            try {
                now = source.localPeerUrl();
            } catch (DiscoveryException notDesired) {
                return;
            }
            if (now.equals(peerUrl)) return;
            throw new ConfigException(
                    "the peer URL of this host has changed from %s to %s; restart the member"
                            .formatted(peerUrl, now));
        }

        @Override
        public Optional<LocalMember> start(Optional<Origin> origin) {
            EtcdServer server;
            try {
                volume.checkIntegrity();
                standby.closePeerPorts();
                var mode = new ManagedStart(config, plugins, origin, endpoint, progress, standby);
                server = EtcdServer.start(config, mode, beforeServing);
            } catch (StorageException e) {
                if (!isCorruption(e)) throw e;
                LOG.log(
                        System.Logger.Level.ERROR,
                        "the data is corrupt; it is moved aside once the cluster admits a new member",
                        LogFields.of("error", String.valueOf(e.getMessage())));
                standBy();
                return Optional.empty();
            }
            current = server;
            if (closing.get()) server.close();
            server.ready().thenRun(() -> ready.complete(null));
            server.terminated().exceptionally(this::onFailure);
            return Optional.of(new RunningMember(server, this::standBy));
        }

        private void standBy() {
            current = null;
            standby.openProbes();
            standby.openPeerPorts(endpoint);
        }

        /**
         * A failed member cannot be stopped reliably, so the next process replaces corrupt data.
         */
        private @Nullable Void onFailure(Throwable thrown) {
            Throwable cause =
                    thrown instanceof CompletionException e && e.getCause() != null
                            ? e.getCause()
                            : thrown;
            try {
                if (isCorruption(cause)) volume.markCorrupt(cause);
            } finally {
                fail(cause);
            }
            return null;
        }
    }

    private record RunningMember(EtcdServer server, Runnable afterStop) implements LocalMember {
        @Override
        public Cluster cluster() {
            return server.node().cluster();
        }

        @Override
        public Participation participation() {
            return server.node().participation();
        }

        @Override
        public boolean isReady() {
            return server.hasServed();
        }

        @Override
        public boolean isRemoved() {
            return server.isRemoved();
        }

        @Override
        public void stop() {
            // Its cluster is being replaced, or does not count on it any more.
            server.node().skipLeadershipTransfer();
            server.close();
            // A removed member closes itself, on another thread.
            server.terminated().join();
            afterStop.run();
        }
    }
}
