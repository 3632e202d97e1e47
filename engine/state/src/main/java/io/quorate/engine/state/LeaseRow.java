package io.quorate.engine.state;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * A lease as etcd keeps it: the id as 8 bytes big-endian, to the wire form of leasepb.Lease: ID 1,
 * TTL 2, RemainingTTL 3, zero fields left out.
 */
final class LeaseRow {
    private LeaseRow() {}

    static void put(Lease lease, WriteBatch batch) {
        batch.put(Keyspaces.LEASE, key(lease.id()), encode(lease));
    }

    static void delete(long id, WriteBatch batch) {
        batch.delete(Keyspaces.LEASE, key(id));
    }

    static byte[] key(long id) {
        return ByteBuffer.allocate(Long.BYTES).putLong(id).array();
    }

    static byte[] encode(Lease lease) {
        return io.quorate.api.proto.lease.Lease.newBuilder()
                .setID(lease.id())
                .setTTL(lease.ttl())
                .setRemainingTTL(lease.remaining())
                .build()
                .toByteArray();
    }

    /**
     * @throws StorageException.Corruption when it is not the row of this lease
     */
    static Lease decode(byte[] key, byte[] row) {
        try {
            var lease = io.quorate.api.proto.lease.Lease.parseFrom(row);
            boolean matchesKey = lease.getID() != 0 && Arrays.equals(key, key(lease.getID()));
            if (!matchesKey || !lease.getUnknownFields().isEmpty()) throw malformed(key);
            return new Lease(lease.getID(), lease.getTTL(), lease.getRemainingTTL());
        } catch (InvalidProtocolBufferException e) {
            throw malformed(key);
        }
    }

    private static StorageException malformed(byte[] key) {
        return new StorageException.Corruption(
                "keyspace lease, row "
                        + HexFormat.of().formatHex(key)
                        + ": not a leasepb.Lease; restore this member from a snapshot or from its"
                        + " peers",
                null);
    }
}
