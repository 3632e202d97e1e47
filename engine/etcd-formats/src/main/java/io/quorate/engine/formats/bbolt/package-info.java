/**
 * Reads and writes bbolt files, the format of etcd's backend database and snapshots.
 *
 * <p>{@link BoltFile} reads and validates a file, and {@link BoltWriter} streams one in bounded
 * memory. {@link SnapshotExporter} exports a state store in etcd's bucket layout, {@link
 * SnapshotImporter} imports one, and {@link SnapshotStatus} computes the output of {@code etcdutl
 * snapshot status}. Files are treated as untrusted input.
 */
package io.quorate.engine.formats.bbolt;
