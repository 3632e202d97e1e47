package io.quorate.engine.node.membership;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.NAME;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.runtime.TickRetry;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.storage.LogIdentity;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Publishes the member's name and client URLs through the Raft log. The member serves clients once
 * that has succeeded and the cluster version is known.
 */
public final class MemberPublisher {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final LogIdentity identity;
    private final NodeConfig config;
    private final Duration timeout;
    private final Function<Command, CompletableFuture<Result>> proposer;
    private final BooleanSupplier isStopping;
    private final TickRetry retry = new TickRetry(this::publish);
    private final CompletableFuture<Void> publishFuture = new CompletableFuture<>();
    private final CompletableFuture<Void> versionKnown = new CompletableFuture<>();

    /**
     * Creates a publisher.
     *
     * @param timeout the proposal timeout, used only in a log message
     * @param isStopping whether the member is stopping
     */
    public MemberPublisher(
            LogIdentity identity,
            NodeConfig config,
            Duration timeout,
            Function<Command, CompletableFuture<Result>> proposer,
            BooleanSupplier isStopping) {
        this.identity = identity;
        this.config = config;
        this.timeout = timeout;
        this.proposer = proposer;
        this.isStopping = isStopping;
    }

    /** Returns the future to complete when the cluster version is known. */
    public CompletableFuture<Void> versionKnown() {
        return versionKnown;
    }

    /**
     * Returns a future that completes when the attributes are published and the cluster version is
     * known. Fails with STOPPED if the member stops first.
     */
    public CompletableFuture<Void> ready() {
        return CompletableFuture.allOf(publishFuture, versionKnown)
                .exceptionallyCompose(
                        thrown -> CompletableFuture.failedFuture(EtcdError.STOPPED.exception()));
    }

    /**
     * Proposes the attributes. After a failure, retries at the next tick until the member stops.
     */
    public void publish() {
        var attributes =
                new Command.MemberAttributes(
                        identity.memberId(),
                        config.get(NAME),
                        MemberUrl.toStrings(config.get(ADVERTISE_CLIENT_URLS)));
        proposer.apply(attributes)
                .whenComplete((result, thrown) -> {
                    if (thrown == null) {
                        logPublished();
                        publishFuture.complete(null);
                    } else if (isStopping.getAsBoolean()) {
                        stop();
                    } else {
                        LOG.log(
                                WARNING,
                                "failed to publish local member to cluster through raft",
                                LogFields.of(
                                        "local-member-id",
                                        Long.toHexString(identity.memberId()),
                                        "error",
                                        String.valueOf(thrown.getMessage())));
                        retry.schedule();
                    }
                });
    }

    /** Called at each Raft tick. */
    public void tick() {
        retry.tick();
    }

    private void logPublished() {
        LOG.log(
                INFO,
                "published local member to cluster through raft",
                LogFields.of(
                        "local-member-id",
                        Long.toHexString(identity.memberId()),
                        "local-member-attributes",
                        "{Name:"
                                + config.get(NAME)
                                + " ClientURLs:["
                                + String.join(
                                        " ", MemberUrl.toStrings(config.get(ADVERTISE_CLIENT_URLS)))
                                + "]}",
                        "cluster-id",
                        Long.toHexString(identity.clusterId()),
                        "publish-timeout",
                        timeout.toSeconds() + "s"));
    }

    /** Fails the pending futures with STOPPED. */
    public void stop() {
        publishFuture.completeExceptionally(EtcdError.STOPPED.exception());
        versionKnown.completeExceptionally(EtcdError.STOPPED.exception());
    }
}
