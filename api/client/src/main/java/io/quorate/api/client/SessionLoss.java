package io.quorate.api.client;

import io.grpc.StatusRuntimeException;

/**
 * The loss of a session, and so of its locks and keys; see {@link Client#onSessionLoss}.
 *
 * @param leaseId the session's lease
 * @param isShared whether it was the session of {@link Client#lock} and {@link Client#election}.
 *     The others belong to a registration, or come from {@link Client#session}
 * @param cause why it was lost, as listed for {@link LeaseKeepAlive#completion}, or a {@link
 *     HistoryChangedException}
 */
public record SessionLoss(long leaseId, boolean isShared, StatusRuntimeException cause) {}
