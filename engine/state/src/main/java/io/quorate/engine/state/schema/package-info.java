/**
 * The storage schema, which is byte-for-byte compatible with etcd's bbolt buckets: the {@link
 * Keyspaces}, and the encodings of revision keys and key-value records. Changing anything here
 * changes the on-disk format.
 */
package io.quorate.engine.state.schema;
