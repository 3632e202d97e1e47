package io.quorate.engine.server;

import io.helidon.webserver.http.HttpService;
import io.quorate.engine.node.automation.Origin;
import io.quorate.engine.server.automation.ProgressReporter;
import io.quorate.engine.server.plugin.PluginRegistry;

import java.util.Optional;

/**
 * What automatic membership contributes to the start of a member.
 *
 * @param origin replaces discovery
 * @param peerEndpoint is served on the peer URLs
 * @param releaseMetricsUrls is called just before the member binds them
 */
record ManagedStart(
        PluginRegistry plugins,
        Optional<Origin> origin,
        HttpService peerEndpoint,
        ProgressReporter progress,
        Runnable releaseMetricsUrls) {}
