package io.quorate.engine.service.policy;

import java.util.Optional;

/**
 * The policies that apply to all client requests, whether over gRPC, the JSON gateway or the v2
 * API.
 *
 * @param audit the audit trail; empty if auditing is disabled
 * @param limits the rate limiter; empty if no limits are configured
 */
public record RequestPolicies(Optional<AuditTrail> audit, Optional<RequestLimiter> limits) {
    /** No auditing and no limits. */
    public static final RequestPolicies NONE =
            new RequestPolicies(Optional.empty(), Optional.empty());
}
