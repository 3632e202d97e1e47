package io.quorate.engine.v2store;

/**
 * A hash of all nodes of a v2 store.
 *
 * @param index the store index at which the hash was computed
 */
public record V2StoreHash(long index, long hash) {}
