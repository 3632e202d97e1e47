/**
 * The in-memory key index, the equivalent of etcd's {@code treeIndex}. {@link KeyIndex} is a
 * copy-on-write B+ tree whose leaves pack keys and their versions into byte arrays. An {@link
 * IndexEntry} is decoded from them on access. The apply thread is the only writer, and readers use
 * frozen roots without locking.
 */
package io.quorate.engine.state.index;
