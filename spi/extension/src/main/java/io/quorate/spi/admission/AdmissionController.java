package io.quorate.spi.admission;

import io.quorate.spi.plugin.Stable;

/**
 * Accepts or rejects the writes of client requests.
 *
 * <p>Contract:
 *
 * <ul>
 *   <li>{@link #review} is called on the member that received the request, once the caller is known
 *       to have permission for all of its keys. It is called concurrently, on platform threads that
 *       are dedicated to this controller, and may block.
 *   <li>Keys and values are arbitrary bytes from a client. Malformed input calls for a rejection,
 *       not for an exception. The heap is shared with the member, so the memory that one call
 *       allocates must be bounded.
 *   <li>A request is rejected if any of its writes is unacceptable.
 *   <li>An accepted request may still fail, and a retried request is reviewed again. A review must
 *       therefore not affect later decisions.
 *   <li>If a call throws, returns null or exceeds {@code --admission-timeout}, the request fails
 *       and nothing is written. A call that times out is interrupted.
 * </ul>
 */
@Stable(since = "1.0")
@FunctionalInterface
public interface AdmissionController extends AutoCloseable {
    /**
     * Decides whether a request may be proposed.
     *
     * @throws Exception if no decision is possible, for example because a service is unreachable
     */
    Verdict review(AdmissionRequest request) throws Exception;

    /**
     * Releases the controller's resources. Called at shutdown; calls that have timed out may still
     * be running. The member waits for at most {@code --admission-timeout}.
     */
    @Override
    default void close() {}
}
