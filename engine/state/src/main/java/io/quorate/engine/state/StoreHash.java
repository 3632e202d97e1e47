package io.quorate.engine.state;

/**
 * A hash of all keyspaces, as returned by etcd's Hash RPC.
 *
 * @param hash an unsigned CRC-32C
 * @param revision the store revision when it was computed
 */
public record StoreHash(int hash, long revision) {}
