/**
 * {@code bin/etcdutl}: offline commands for snapshots and data directories. {@code Etcdutl}
 * assembles the command tree. The commands parse flags and print results; the server module does
 * the work. Messages and exit codes match those of etcd's tool.
 */
package io.quorate.etcdutl;
