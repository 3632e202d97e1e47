/**
 * Discovery through a shared registry: the {@code token} plugin uses keys in an existing cluster
 * (etcd's v3 discovery), and the {@code url} plugin uses a directory of the v2 keys API (v2
 * discovery).
 *
 * <p>Both run the same protocol, {@code DiscoverySession}, on the thread that starts the server.
 * Each member registers itself and waits; the first N registrations form the cluster.
 */
package io.quorate.discovery.token;
