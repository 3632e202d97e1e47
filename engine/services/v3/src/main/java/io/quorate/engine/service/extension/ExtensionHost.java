package io.quorate.engine.service.extension;

import io.quorate.api.http.HttpHandler;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.NodeApi;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.support.ServerInfo;
import io.quorate.engine.service.support.SupportCollector;

import java.util.function.Supplier;

/**
 * The server facilities available to an HTTP extension. All are thread-safe and owned by the
 * server.
 *
 * @param pipeline authenticates, rate-limits and audits requests, and proposes their commands
 * @param v3Gateway creates a JSON gateway to the v3 API, even if the public gateway is disabled.
 *     Its requests are authorized, audited and rate-limited like all others, and are authenticated
 *     only by token, never by certificate
 * @param bcryptCost the cost factor for new password hashes
 * @param serverInfo describes the member's configuration
 * @param support writes the support archive
 */
public record ExtensionHost(
        NodeApi node,
        MetricRegistry metrics,
        Pipeline pipeline,
        Supplier<HttpHandler> v3Gateway,
        int bcryptCost,
        Supplier<ServerInfo> serverInfo,
        SupportCollector support) {}
