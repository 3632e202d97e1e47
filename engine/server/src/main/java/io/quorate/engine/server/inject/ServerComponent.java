package io.quorate.engine.server.inject;

import dagger.BindsInstance;
import dagger.Component;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.auth.AuthenticationPlugins;
import io.quorate.engine.backup.capture.ContinuousBackup;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.admission.AdmissionChain;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.server.bootstrap.InitialMembership;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.lifecycle.ServerLifecycle;
import io.quorate.engine.server.network.ClientListeners;
import io.quorate.engine.server.network.ExtensionListeners;
import io.quorate.engine.server.network.HttpExtensions;
import io.quorate.engine.server.network.PeerHttpServer;
import io.quorate.engine.server.network.PeerNetwork;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.Stores;
import io.quorate.engine.service.http.HttpRoutes;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.service.tracing.Tracer;

import jakarta.inject.Singleton;

import java.util.Optional;

/**
 * The object graph of one member. Each method creates its object, and any dependencies that do not
 * exist yet, on the first call.
 *
 * <p>Creating an object may open a resource or fail. The caller therefore requests the objects in
 * start-up order and closes them; Dagger does neither.
 */
@Singleton
@Component(modules = {BootstrapModule.class, NodeModule.class, ServicesModule.class})
public interface ServerComponent {
    /** Returns a graph for a configuration, without creating any of its objects. */
    static ServerComponent create(ServerConfig config) {
        return DaggerServerComponent.factory().create(config);
    }

    DataDirectory dataDirectory();

    ServerTls tls();

    PluginRegistry plugins();

    HttpExtensions extensions();

    ExtensionListeners extensionListeners();

    InitialMembership initialMembership();

    Optional<ExistingCluster> clusterToJoin();

    RequestPolicies policies();

    Optional<AuthenticationPlugins> authenticationPlugins();

    Optional<AdmissionChain> admission();

    Optional<ContinuousBackup> backup();

    Optional<Tracer> tracer();

    PeerNetwork peerNetwork();

    Stores stores();

    Node node();

    HttpRoutes routes();

    ClientListeners clientListeners();

    PeerHttpServer peerHttp();

    ServerLifecycle lifecycle();

    MemoryBudget memory();

    /** Implemented by Dagger. */
    @Component.Factory
    interface Factory {
        ServerComponent create(@BindsInstance ServerConfig config);
    }
}
