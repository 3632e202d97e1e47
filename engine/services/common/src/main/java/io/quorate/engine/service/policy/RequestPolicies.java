package io.quorate.engine.service.policy;

import java.util.Optional;

/**
 * What holds for all calls of clients, by gRPC, by JSON and by the v2 API.
 *
 * @param audit is told of calls; empty for nobody
 * @param limits hold calls back; empty for none
 */
public record RequestPolicies(Optional<AuditTrail> audit, Optional<RequestLimiter> limits) {
    /** Nobody is told, and nothing is limited. */
    public static final RequestPolicies NONE =
            new RequestPolicies(Optional.empty(), Optional.empty());
}
