package io.quorate.engine.v2store;

/**
 * A hash of all nodes.
 *
 * @param index of the tree when it had it
 */
public record V2StoreHash(long index, long hash) {}
