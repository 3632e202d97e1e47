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
 * The member as its front ends see it. All parts are thread-safe and belong to the server.
 *
 * @param policies is to be told of calls, and limits them
 * @param v3Gateway makes a JSON gateway to the v3 API, whether or not clients have one; its calls
 *     are checked, audited and limited as all others, and their user is that of the token, never
 *     that of a certificate
 * @param bcryptCost of passwords that are set
 * @param certificateUser the user that a client's certificate names; empty where it names none
 * @param serverInfo looks up how the member is set up
 */
public record ExtensionHost(
        Node node,
        MetricRegistry metrics,
        RequestPolicies policies,
        Supplier<HttpHandler> v3Gateway,
        int bcryptCost,
        Function<X509Certificate, Optional<String>> certificateUser,
        Supplier<ServerInfo> serverInfo) {}
