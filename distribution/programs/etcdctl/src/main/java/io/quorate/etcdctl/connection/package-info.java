/**
 * Turns global flags and environment variables into a client connection, and reports RPC failures
 * as etcd's Go client does. Every v3 command that contacts a cluster starts with {@code
 * CommandContext}.
 */
package io.quorate.etcdctl.connection;
