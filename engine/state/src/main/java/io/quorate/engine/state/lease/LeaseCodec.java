package io.quorate.engine.state.lease;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;

import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Encodes a lease as etcd stores it. The key is the ID as 8 big-endian bytes, and the value is a
 * {@code leasepb.Lease} (field numbers: ID = 1, TTL = 2, RemainingTTL = 3). A lease that is not
 * renewable also has the varint field 2000, which etcd ignores.
 */
public final class LeaseCodec {
    private static final UnknownFieldSet NOT_RENEWABLE =
            UnknownFieldSet.newBuilder().mergeVarintField(2000, 1).build();

    private LeaseCodec() {}

    static void put(Lease lease, WriteBatch batch) {
        batch.put(Keyspaces.LEASE, key(lease.id()), encode(lease));
    }

    static void delete(long id, WriteBatch batch) {
        batch.delete(Keyspaces.LEASE, key(id));
    }

    public static byte[] key(long id) {
        return ByteBuffer.allocate(Long.BYTES).putLong(id).array();
    }

    public static byte[] encode(Lease lease) {
        return io.quorate.api.proto.lease.Lease.newBuilder()
                .setID(lease.id())
                .setTTL(lease.ttl())
                .setRemainingTTL(lease.remainingTtl())
                .setUnknownFields(
                        lease.renewable() ? UnknownFieldSet.getDefaultInstance() : NOT_RENEWABLE)
                .build()
                .toByteArray();
    }

    /**
     * Decodes a lease.
     *
     * @throws StorageException.CorruptionException if the record is malformed or does not match its
     *     key
     */
    public static Lease decode(byte[] key, byte[] record) {
        try {
            var lease = io.quorate.api.proto.lease.Lease.parseFrom(record);
            boolean matchesKey = lease.getID() != 0 && Arrays.equals(key, key(lease.getID()));
            boolean renewable = lease.getUnknownFields().isEmpty();
            if (!matchesKey || !(renewable || lease.getUnknownFields().equals(NOT_RENEWABLE))) {
                throw malformedRecordException(key);
            }
            return new Lease(lease.getID(), lease.getTTL(), lease.getRemainingTTL(), renewable);
        } catch (InvalidProtocolBufferException e) {
            throw malformedRecordException(key);
        }
    }

    /**
     * Returns a record without its checkpoint, for a copy of the state that misses later renewals.
     *
     * @throws StorageException.CorruptionException as {@link #decode} does
     */
    public static byte[] withoutCheckpoint(byte[] key, byte[] record) {
        Lease lease = decode(key, record);
        return lease.remainingTtl() == 0 ? record : encode(lease.withoutCheckpoint());
    }

    private static StorageException malformedRecordException(byte[] key) {
        return Keyspaces.corruption(
                "keyspace lease, record "
                        + HexFormat.of().formatHex(key)
                        + ": not a leasepb.Lease");
    }
}
