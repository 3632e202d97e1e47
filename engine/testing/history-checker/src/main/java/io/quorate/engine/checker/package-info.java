/**
 * Checkers for histories that clients have recorded. {@link LinearizabilityChecker} checks a list
 * of {@link Operation}s against a sequential {@link Model}, such as {@link RegisterModel} or {@link
 * ListAppendModel}. {@link WatchValidator} checks watch responses against the writes.
 *
 * <p>The checkers do not depend on the server, so simulated and real clusters share them. Instances
 * are not thread-safe.
 */
package io.quorate.engine.checker;
