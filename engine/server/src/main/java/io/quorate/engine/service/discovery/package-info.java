/**
 * A discovery service compatible with {@code discovery.etcd.io}. It issues tokens, and lets members
 * register under them through a subset of the v2 keys API.
 *
 * <p>{@code DiscoveryHttpService} is the HTTP endpoint, and {@code TokenStore} abstracts the
 * storage. Tokens expire, and their creation is rate-limited per client address. All types are
 * thread-safe.
 */
package io.quorate.engine.service.discovery;
