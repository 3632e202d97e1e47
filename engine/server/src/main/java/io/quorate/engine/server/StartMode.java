package io.quorate.engine.server;

import io.helidon.webserver.http.HttpService;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.server.bootstrap.InitialMembership;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.spi.storage.LogIdentity;

import java.util.Optional;

/** The steps of a {@link Startup} that depend on who manages the membership. */
sealed interface StartMode permits ManualStart, ManagedStart {
    /** Returns the installed plugins. Called once. */
    PluginRegistry plugins();

    /** Returns the initial members, or only this member if they are not needed. */
    InitialMembership discover(PluginRegistry plugins, boolean isFirstStart);

    /** Returns the running cluster that a member without data joins, if any. */
    Optional<ExistingCluster> findRunningCluster(
            InitialMembership membership, ServerTls tls, Optional<LogIdentity> storedIdentity);

    /** Registers additional metrics. */
    void register(MetricRegistry metrics);

    /** Returns an additional service for the peer URLs. */
    Optional<HttpService> peerEndpoint();

    /** Returns what frees the metrics URLs, if this process listens on them already. */
    Optional<Runnable> metricsUrlsRelease();

    /** Returns whether the membership is automatic. */
    default boolean isAutomatic() {
        return this instanceof ManagedStart;
    }
}
