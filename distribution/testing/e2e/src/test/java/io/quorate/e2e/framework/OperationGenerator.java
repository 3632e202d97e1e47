package io.quorate.e2e.framework;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseLeasesRequest;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;

import java.util.HashSet;
import java.util.Random;
import java.util.Set;

/**
 * Generates random KV and Lease requests. It uses few keys, so that requests collide; unusual
 * bytes, so that ordering and range ends matter; and revisions near the current and the compact
 * revision. About one request in ten must be rejected.
 *
 * <p>The sequence depends on the seed and on the observed responses, which in turn depend only on
 * the seed.
 */
public final class OperationGenerator {
    private static final byte[] ALPHABET = {0, 1, 'a', 'b', (byte) 0x7f, (byte) 0xff};
    private static final ByteString ZERO_BYTE = ByteString.copyFrom(new byte[] {0});
    private static final int LEASE_COUNT = 6;
    private static final int UNKNOWN_LEASE_ID = 99;

    /** Long enough that no lease expires, which would depend on timing. */
    private static final long TTL_SECONDS = 100_000;

    private static final int MAX_TXN_DEPTH = 3;
    private static final int NEAR_MAX_TXN_OPS = 126;

    /** Above the request size limit but below the gRPC message limit. */
    private static final int OVERSIZED_VALUE_BYTES = 1_700_000;

    /**
     * Whether to include requests for which Quorate is known to differ from etcd, as listed in
     * {@code README.md}. {@code -DknownDifferences=true} shows whether they still differ.
     */
    private static final boolean INCLUDE_KNOWN_DIFFERENCES = Boolean.getBoolean("knownDifferences");

    private final Random random;
    private final Set<Long> compactedRevisions = new HashSet<>();
    private final boolean useLeases;
    private long revision = 1;
    private long compactRevision;

    /** Whether deletes in the current transaction may have no upper bound. */
    private boolean allowUnboundedDeletes;

    /**
     * Creates a generator.
     *
     * @param useLeases whether to use the Lease service; otherwise every lease ID is unknown
     */
    public OperationGenerator(long seed, boolean useLeases) {
        random = new Random(seed);
        this.useLeases = useLeases;
    }

    /** Records the current and compact revisions, around which later requests are generated. */
    public void observe(ApiOperation operation, CanonicalResponse response) {
        revision = Math.max(revision, response.revision());
        if (operation instanceof ApiOperation.Compact(var request) && response.ok()) {
            compactRevision = request.getRevision();
            compactedRevisions.add(compactRevision);
        }
    }

    public ApiOperation next() {
        int roll = random.nextInt(useLeases ? 1000 : 950);
        if (roll < 300) return new ApiOperation.Put(randomPut(randomKey()));
        if (roll < 560) return new ApiOperation.Range(maybeWithInvalidSort(randomRange()));
        if (roll < 610) return new ApiOperation.RangeStream(maybeWithInvalidSort(randomRange()));
        if (roll < 690) return new ApiOperation.Delete(randomDelete());
        if (roll < 930) return new ApiOperation.Txn(randomTxn());
        if (roll < 940) return new ApiOperation.Compact(randomCompaction());
        if (roll < 950) {
            long candidate = hashableRevision(randomReadRevision());
            return new ApiOperation.HashKv(
                    HashKVRequest.newBuilder().setRevision(candidate).build());
        }
        if (roll < 972) return new ApiOperation.Grant(randomLeaseGrant());
        if (roll < 978) return new ApiOperation.Revoke(randomLeaseRevoke());
        if (roll < 994) return new ApiOperation.TimeToLive(randomLeaseTimeToLive());
        return new ApiOperation.Leases(LeaseLeasesRequest.getDefaultInstance());
    }

    private boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }

    private ByteString randomKey() {
        if (oneIn(150)) return ByteString.EMPTY;
        byte[] key = new byte[1 + random.nextInt(oneIn(3) ? 3 : 2)];
        for (int i = 0; i < key.length; i++) key[i] = ALPHABET[random.nextInt(ALPHABET.length)];
        return ByteString.copyFrom(key);
    }

    private ByteString randomRangeEnd(ByteString key) {
        return switch (random.nextInt(8)) {
            case 0, 1, 2 -> ByteString.EMPTY;
            case 3 -> ZERO_BYTE;
            case 4, 5 -> prefixEnd(key);
            default -> randomKey();
        };
    }

    private static ByteString prefixEnd(ByteString prefix) {
        byte[] end = prefix.toByteArray();
        for (int i = end.length - 1; i >= 0; i--) {
            if (end[i] == (byte) 0xff) continue;
            end[i]++;
            return ByteString.copyFrom(end, 0, i + 1);
        }
        return ZERO_BYTE;
    }

    private ByteString randomValue() {
        return switch (random.nextInt(6)) {
            case 0 -> ByteString.EMPTY;
            case 1, 2, 3 -> ByteString.copyFrom(new byte[] {(byte) ('u' + random.nextInt(4))});
            default -> {
                byte[] value = new byte[random.nextInt(40)];
                random.nextBytes(value);
                yield ByteString.copyFrom(value);
            }
        };
    }

    private long randomLeaseId() {
        if (oneIn(100)) return UNKNOWN_LEASE_ID;
        return useLeases && oneIn(4) ? 1 + random.nextInt(LEASE_COUNT) : 0;
    }

    private long randomReadRevision() {
        return switch (random.nextInt(16)) {
            case 0, 1 -> compactRevision + random.nextInt(3) - 1;
            case 2 -> revision + random.nextInt(3) - 1;
            case 3, 4 -> randomRetainedRevision();
            case 5 -> oneIn(4) ? -random.nextInt(3) : 0;
            default -> 0;
        };
    }

    /**
     * Returns a random revision for comparing reads and hashes. Unless known differences are
     * included, a revision that was the target of a compaction is replaced by a future revision.
     */
    public long hashableRevision() {
        return hashableRevision(randomRetainedRevision());
    }

    private long hashableRevision(long candidate) {
        if (INCLUDE_KNOWN_DIFFERENCES) return candidate;
        return candidate < 0 || compactedRevisions.contains(candidate) ? revision + 1 : candidate;
    }

    private long randomRetainedRevision() {
        return compactRevision + (long) (random.nextDouble() * (revision - compactRevision + 1));
    }

    private PutRequest randomPut(ByteString key) {
        PutRequest.Builder put =
                PutRequest.newBuilder()
                        .setKey(key)
                        .setValue(randomValue())
                        .setLease(randomLeaseId())
                        .setPrevKv(oneIn(3));
        if (oneIn(12)) put.setIgnoreValue(true);
        if (oneIn(12)) put.setIgnoreLease(true);
        if (put.getIgnoreValue() && !oneIn(5)) put.clearValue();
        if (put.getIgnoreLease() && !oneIn(5)) put.clearLease();
        if (oneIn(6000)) put.setValue(ByteString.copyFrom(new byte[OVERSIZED_VALUE_BYTES]));
        if (oneIn(12000)) put.setValue(ByteString.copyFrom(new byte[2 * OVERSIZED_VALUE_BYTES]));
        return put.build();
    }

    private RangeRequest randomRange() {
        ByteString key = randomKey();
        RangeRequest.Builder range =
                RangeRequest.newBuilder()
                        .setKey(key)
                        .setRangeEnd(randomRangeEnd(key))
                        .setRevision(randomReadRevision())
                        .setSerializable(oneIn(3))
                        .setKeysOnly(oneIn(5))
                        .setCountOnly(oneIn(8));
        if (oneIn(2)) range.setLimit(random.nextInt(8) - 1);
        if (oneIn(3)) {
            range.setSortOrderValue(random.nextInt(3)).setSortTargetValue(random.nextInt(5));
            if (!INCLUDE_KNOWN_DIFFERENCES
                    && range.getSortOrder() == RangeRequest.SortOrder.NONE
                    && range.getSortTarget() != RangeRequest.SortTarget.KEY) {
                range.setSortOrder(RangeRequest.SortOrder.ASCEND);
            }
        }
        if (INCLUDE_KNOWN_DIFFERENCES) range = maybeWithInvalidSort(range.build()).toBuilder();
        if (oneIn(10)) range.setMinModRevision(randomRetainedRevision());
        if (oneIn(10)) range.setMaxModRevision(randomRetainedRevision());
        if (oneIn(10)) range.setMinCreateRevision(randomRetainedRevision());
        if (oneIn(10)) range.setMaxCreateRevision(randomRetainedRevision());
        return range.build();
    }

    /** Occasionally gives the request an invalid sort order or target. */
    private RangeRequest maybeWithInvalidSort(RangeRequest request) {
        // With two errors in one request, the result would depend on validation order.
        if (!INCLUDE_KNOWN_DIFFERENCES && request.getKey().isEmpty()) return request;
        if (oneIn(150)) return request.toBuilder().setSortOrderValue(3 + random.nextInt(5)).build();
        if (oneIn(150)) {
            return request.toBuilder().setSortTargetValue(5 + random.nextInt(5)).build();
        }
        return request;
    }

    private DeleteRangeRequest randomDelete() {
        ByteString key = randomKey();
        return DeleteRangeRequest.newBuilder()
                .setKey(key)
                .setRangeEnd(oneIn(12) ? randomRangeEnd(key) : ByteString.EMPTY)
                .setPrevKv(oneIn(2))
                .build();
    }

    private CompactionRequest randomCompaction() {
        long target = oneIn(4) ? compactRevision + random.nextInt(3) - 1 : randomRetainedRevision();
        if (oneIn(10)) target = revision + random.nextInt(3);
        // Physical, so that the state after the response does not depend on timing.
        return CompactionRequest.newBuilder().setRevision(target).setPhysical(true).build();
    }

    private LeaseGrantRequest randomLeaseGrant() {
        return LeaseGrantRequest.newBuilder()
                .setID(1 + random.nextInt(LEASE_COUNT))
                .setTTL(oneIn(20) ? 9_000_000_001L : TTL_SECONDS + random.nextInt(100))
                .build();
    }

    private LeaseRevokeRequest randomLeaseRevoke() {
        return LeaseRevokeRequest.newBuilder()
                .setID(oneIn(8) ? UNKNOWN_LEASE_ID : 1 + random.nextInt(LEASE_COUNT))
                .build();
    }

    private LeaseTimeToLiveRequest randomLeaseTimeToLive() {
        return LeaseTimeToLiveRequest.newBuilder()
                .setID(oneIn(8) ? UNKNOWN_LEASE_ID : 1 + random.nextInt(LEASE_COUNT))
                .setKeys(oneIn(2))
                .build();
    }

    private TxnRequest randomTxn() {
        allowUnboundedDeletes = oneIn(4);
        // Most transactions avoid duplicate keys, which a purely random one would almost always
        // have.
        Set<ByteString> usedKeys = oneIn(8) ? null : new HashSet<>();
        return randomTxn(1, usedKeys);
    }

    private TxnRequest randomTxn(int depth, Set<ByteString> usedKeys) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = random.nextInt(4); i > 0; i--) txn.addCompare(randomCompare());
        for (int i = randomBranchSize(depth); i > 0; i--) txn.addSuccess(randomOp(depth, usedKeys));
        for (int i = randomBranchSize(depth); i > 0; i--) txn.addFailure(randomOp(depth, usedKeys));
        if (oneIn(300)) {
            while (txn.getCompareCount() < NEAR_MAX_TXN_OPS + random.nextInt(5)) {
                txn.addCompare(randomCompare());
            }
        }
        return txn.build();
    }

    private int randomBranchSize(int depth) {
        if (depth == 1 && oneIn(200)) return NEAR_MAX_TXN_OPS + random.nextInt(5);
        if (depth == 2 && oneIn(300)) return NEAR_MAX_TXN_OPS - random.nextInt(5);
        return random.nextInt(4);
    }

    private RequestOp randomOp(int depth, Set<ByteString> usedKeys) {
        RequestOp.Builder op = RequestOp.newBuilder();
        int roll = random.nextInt(300);
        if (roll == 0) return op.build();
        if (roll < 110) return op.setRequestPut(randomTxnPut(usedKeys)).build();
        if (roll < 200) return op.setRequestRange(randomRange()).build();
        if (roll < 250) return op.setRequestDeleteRange(randomTxnDelete(usedKeys)).build();
        if (depth < MAX_TXN_DEPTH) return op.setRequestTxn(randomTxn(depth + 1, usedKeys)).build();
        return op.setRequestRange(randomRange()).build();
    }

    private ByteString randomUnusedKey(Set<ByteString> usedKeys) {
        ByteString key = randomKey();
        if (usedKeys == null) return key;
        for (int tries = 0; !usedKeys.add(key) && tries < 20; tries++) key = randomKey();
        return key;
    }

    private PutRequest randomTxnPut(Set<ByteString> usedKeys) {
        PutRequest put = randomPut(randomUnusedKey(usedKeys));
        if (!allowUnboundedDeletes) return put;
        return put.toBuilder().clearIgnoreLease().clearIgnoreValue().build();
    }

    private DeleteRangeRequest randomTxnDelete(Set<ByteString> usedKeys) {
        if (usedKeys == null || oneIn(10)) {
            DeleteRangeRequest delete = randomDelete();
            boolean unbounded = delete.getRangeEnd().equals(ZERO_BYTE);
            return unbounded && !allowUnboundedDeletes
                    ? delete.toBuilder().clearRangeEnd().build()
                    : delete;
        }
        return randomDelete().toBuilder().setKey(randomUnusedKey(usedKeys)).clearRangeEnd().build();
    }

    private Compare randomCompare() {
        ByteString key = randomKey();
        Compare.Builder compare =
                Compare.newBuilder()
                        .setKey(key)
                        .setResultValue(random.nextInt(4))
                        .setTargetValue(random.nextInt(5));
        if (oneIn(5)) compare.setRangeEnd(randomRangeEnd(key));
        // The oneof field matches the target except in one case out of ten.
        int targetUnionCase = oneIn(10) ? random.nextInt(6) : compare.getTargetValue();
        switch (targetUnionCase) {
            case 0 -> compare.setVersion(random.nextInt(4));
            case 1 -> compare.setCreateRevision(oneIn(2) ? 0 : randomRetainedRevision());
            case 2 -> compare.setModRevision(oneIn(2) ? 0 : randomRetainedRevision());
            case 3 -> compare.setValue(randomValue());
            case 4 -> compare.setLease(random.nextInt(LEASE_COUNT));
            default -> compare.clearTargetUnion();
        }
        if (INCLUDE_KNOWN_DIFFERENCES && oneIn(200)) compare.setResultValue(4 + random.nextInt(3));
        if (INCLUDE_KNOWN_DIFFERENCES && oneIn(200)) compare.setTargetValue(5 + random.nextInt(3));
        return compare.build();
    }
}
