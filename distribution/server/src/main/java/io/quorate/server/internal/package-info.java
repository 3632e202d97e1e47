/** The life cycle of a member, which {@code QuorateServer} and {@code bin/etcd} share. */
package io.quorate.server.internal;
