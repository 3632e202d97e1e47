package io.quorate.engine.front;

import io.quorate.api.grpc.HttpCalls;
import io.quorate.engine.calls.Oversight;
import io.quorate.engine.metrics.MetricRegistry;
import io.quorate.engine.node.Node;

import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The member as its front ends see it. All parts are thread-safe and belong to the server.
 *
 * @param oversight is to be told of calls, and limits them
 * @param v3 makes a JSON gateway to the v3 API, whether or not clients have one; its calls are
 *     checked, audited and limited as all others, and their user is that of the token, never that
 *     of a certificate
 * @param bcryptCost of passwords that are set
 * @param certificateUser the user that a client's certificate names; empty where it names none
 * @param installation looks up how the member is set up
 */
public record Host(
        Node node,
        MetricRegistry metrics,
        Oversight oversight,
        Supplier<HttpCalls> v3,
        int bcryptCost,
        Function<X509Certificate, Optional<String>> certificateUser,
        Supplier<Installation> installation) {}
