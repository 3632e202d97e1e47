package io.quorate.spi.storage;

/**
 * A named, ordered map of byte keys within a {@link StateStore}; the equivalent of a bbolt bucket
 * in etcd.
 *
 * @param id the persistent identifier, from 0 to 255
 * @param name a human-readable name
 */
public record Keyspace(int id, String name) {}
