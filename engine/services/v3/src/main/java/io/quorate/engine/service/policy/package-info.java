/**
 * Policies that apply to client requests on every API: audit logging ({@link AuditTrail}) and rate
 * limits ({@link RequestLimiter}), bundled in {@link RequestPolicies}. Auditing never blocks a
 * request; rate limiting may block it briefly.
 */
package io.quorate.engine.service.policy;
