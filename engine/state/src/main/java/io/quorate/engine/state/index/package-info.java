/**
 * The in-memory key index, the equivalent of etcd's {@code treeIndex}. {@link KeyIndex} is a
 * copy-on-write B+ tree that maps each key to a chain of {@link IndexEntry} versions. The apply
 * thread is its only writer, and readers use frozen roots without locking.
 */
package io.quorate.engine.state.index;
