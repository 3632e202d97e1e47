package io.quorate.server;

/**
 * The result of {@link QuorateServer#readiness} or {@link QuorateServer#liveness}.
 *
 * @param ok whether all checks have passed
 * @param reason why they have not, in words for an operator; empty if they have. The wording can
 *     change between releases
 */
public record Health(boolean ok, String reason) {}
