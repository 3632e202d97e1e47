/**
 * Converts Raft snapshots to and from etcd's format, for clusters that contain upstream etcd
 * members.
 */
package io.quorate.engine.server.compat;
