/**
 * Uploads snapshots and the committed log of a running member (ADR 39).
 *
 * <p>{@link io.quorate.engine.backup.capture.ContinuousBackup} owns the threads and the clocks. All
 * decisions are made by the deterministic {@code Uploader}. Members coordinate only through what
 * they see in the store, so there is no replicated state and no change to the peer protocol.
 */
package io.quorate.engine.backup.capture;
