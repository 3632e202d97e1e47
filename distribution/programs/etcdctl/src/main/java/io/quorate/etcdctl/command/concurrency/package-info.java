/**
 * The {@code lock} and {@code elect} commands. They use the key layout of etcd's Go concurrency
 * package, so they interoperate with other clients.
 */
package io.quorate.etcdctl.command.concurrency;
