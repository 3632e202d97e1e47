/**
 * Snapshots that are sent to or received from other members, and their transfer format ({@link
 * SnapshotFormat}). An outgoing snapshot is a read view of the state store, not a file.
 */
package io.quorate.engine.node.snapshot;
