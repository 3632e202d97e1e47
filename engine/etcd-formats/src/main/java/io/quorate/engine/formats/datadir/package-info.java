/**
 * Reads etcd's data directories, verifying all checksums. {@link EtcdMember} recovers the log and
 * the database of etcd 3.5 to 3.7. {@link EtcdDataDirectory} loads the newest v2 store snapshot of
 * etcd 2.3 to 3.4 and replays the WAL after it. {@link V2StoreSnapshot} converts the v2 store to
 * and from etcd's JSON. Only {@link EtcdWalWriter} writes to a data directory.
 */
package io.quorate.engine.formats.datadir;
