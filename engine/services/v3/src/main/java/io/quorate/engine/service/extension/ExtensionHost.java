package io.quorate.engine.service.extension;

import io.quorate.api.http.HttpHandler;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.Node;
import io.quorate.engine.service.policy.RequestPolicies;

import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The server facilities available to an HTTP extension. All are thread-safe and owned by the
 * server.
 *
 * @param policies the audit trail and rate limits to apply to requests
 * @param v3Gateway creates a JSON gateway to the v3 API, even if the public gateway is disabled.
 *     Its requests are authorized, audited and rate-limited like all others, and are authenticated
 *     only by token, never by certificate
 * @param bcryptCost the cost factor for new password hashes
 * @param certificateUser maps a client certificate to a user name, if it identifies one
 * @param serverInfo describes the member's configuration
 */
public record ExtensionHost(
        Node node,
        MetricRegistry metrics,
        RequestPolicies policies,
        Supplier<HttpHandler> v3Gateway,
        int bcryptCost,
        Function<X509Certificate, Optional<String>> certificateUser,
        Supplier<ServerInfo> serverInfo) {}
