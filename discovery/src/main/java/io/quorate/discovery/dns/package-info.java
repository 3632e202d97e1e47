/**
 * The {@code dns} discovery plugin, which resolves the initial cluster from the {@code
 * _etcd-server-ssl._tcp} and {@code _etcd-server._tcp} SRV records of a domain ({@code
 * --discovery-srv}). Temporary DNS failures are retried for a bounded time.
 */
package io.quorate.discovery.dns;
