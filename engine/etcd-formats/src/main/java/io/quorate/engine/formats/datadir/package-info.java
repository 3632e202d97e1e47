/**
 * Reads the data directory of an etcd 2.3 to 3.4 member, for migration. {@link EtcdDataDirectory}
 * loads the newest v2 store snapshot and replays the WAL after it, verifying all checksums. {@link
 * V2StoreSnapshot} converts the v2 store to and from etcd's JSON. Nothing in this package writes to
 * a data directory.
 */
package io.quorate.engine.formats.datadir;
