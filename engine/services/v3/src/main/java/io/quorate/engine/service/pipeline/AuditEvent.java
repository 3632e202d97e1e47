package io.quorate.engine.service.pipeline;

import io.quorate.engine.service.policy.AuditTargets;

/**
 * The part of an audit record that depends on the API. The pipeline adds the time, the user and the
 * client.
 *
 * @param method the gRPC method, or the HTTP method and path; of bounded length
 * @param revision the revision or v2 index of the response; 0 if it has none
 * @param code the name of the gRPC status code, or the HTTP status
 * @param error empty on success; must not quote a value or a password. A long text is truncated
 */
public record AuditEvent(
        String method, AuditTargets targets, long revision, String code, String error) {}
