package io.quorate.engine.state;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.Compare.CompareResult;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.LeaseCheckpoint;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeRequest.SortOrder;
import io.quorate.api.proto.RangeRequest.SortTarget;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.ZeroCopyBytes;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Generates valid and invalid requests over a small set of keys, so that they often conflict. */
final class RandomRequests {
    private final Random random;

    RandomRequests(Random random) {
        this.random = random;
    }

    /** Returns a random command that passes the validation that precedes a proposal. */
    Command command(ReferenceModel model) {
        int roll = random.nextInt(100);
        if (roll < 44) return validPut();
        if (roll < 54) return randomDelete();
        if (roll < 86) return validTxn(model);
        if (roll < 96) return randomLeaseCommand();
        return new Command.Compact(randomCompactRevision(model), false);
    }

    private Command randomLeaseCommand() {
        return switch (random.nextInt(5)) {
            case 0, 1 -> new Command.LeaseGrant(randomLeaseId(), randomTtl());
            case 2 ->
                    new Command.LeaseCheckpoint(
                            List.of(
                                    LeaseCheckpoint.newBuilder()
                                            .setID(randomLeaseId())
                                            .setRemainingTTL(random.nextInt(9))
                                            .build(),
                                    LeaseCheckpoint.newBuilder()
                                            .setID(randomLeaseId())
                                            .setRemainingTTL(5)
                                            .build()));
            default -> new Command.LeaseRevoke(randomLeaseId());
        };
    }

    /** Returns one of a few lease IDs, or 0. */
    private long randomLeaseId() {
        long[] ids = {1, 2, Long.MAX_VALUE, -4, 3, 0};
        return ids[random.nextInt(ids.length)];
    }

    private long randomTtl() {
        return random.nextInt(10) == 0
                ? Lease.MAX_TTL_SECONDS + 1
                : random.nextLong(Lease.MAX_TTL_SECONDS + 1);
    }

    private long randomCompactRevision(ReferenceModel model) {
        if (random.nextInt(4) == 0) return revision(model);
        return model.revision() - random.nextInt(20);
    }

    private Command.Put validPut() {
        while (true) {
            Command.Put put = randomPut();
            try {
                RequestValidator.check(put);
                return put;
            } catch (EtcdException e) {
                // Invalid; generate another.
            }
        }
    }

    private Command.Txn validTxn(ReferenceModel model) {
        while (true) {
            Command.Txn txn = randomTxn(model, 2);
            try {
                RequestValidator.check(txn, RequestValidator.MAX_TXN_OPS);
                return txn;
            } catch (EtcdException e) {
                // Invalid; generate another.
            }
        }
    }

    RangeQuery query(ReferenceModel model) {
        return new RangeQuery(
                RangeRequest.newBuilder()
                        .setKey(ZeroCopyBytes.of(randomKey()))
                        .setRangeEnd(ZeroCopyBytes.of(randomRangeEnd()))
                        .setLimit(random.nextInt(3) == 0 ? random.nextInt(12) - 1 : 0)
                        .setRevision(random.nextBoolean() ? revision(model) : 0)
                        .setSortOrder(
                                random.nextBoolean()
                                        ? SortOrder.NONE
                                        : SortOrder.forNumber(random.nextInt(3)))
                        .setSortTarget(
                                random.nextBoolean()
                                        ? SortTarget.KEY
                                        : SortTarget.forNumber(random.nextInt(5)))
                        .setKeysOnly(random.nextInt(5) == 0)
                        .setCountOnly(random.nextInt(8) == 0)
                        .setMinModRevision(randomRevisionFilter(model))
                        .setMaxModRevision(randomRevisionFilter(model))
                        .setMinCreateRevision(randomRevisionFilter(model))
                        .setMaxCreateRevision(randomRevisionFilter(model))
                        .build());
    }

    /**
     * Returns a revision that is usually readable, but sometimes compacted, in the future, or
     * negative.
     */
    long revision(ReferenceModel model) {
        int roll = random.nextInt(20);
        if (roll == 0) return model.revision() + 1;
        if (roll == 1) return -1;
        if (roll == 2) return model.compactRevision() - 1;
        if (roll == 3) return model.compactRevision();
        long oldestRevision = Math.max(1, model.compactRevision());
        return oldestRevision + random.nextLong(model.revision() - oldestRevision + 1);
    }

    private long randomRevisionFilter(ReferenceModel model) {
        return random.nextInt(10) == 0 ? random.nextLong(model.revision() + 2) : 0;
    }

    private byte[] randomKey() {
        byte[] key = new byte[1 + random.nextInt(2)];
        byte[] alphabet = {0, 1, 'a', 'b', 'c', 'd', 'e', 'f', (byte) 0x80, (byte) 0xff};
        for (int i = 0; i < key.length; i++) key[i] = alphabet[random.nextInt(alphabet.length)];
        return key;
    }

    private byte[] randomRangeEnd() {
        return switch (random.nextInt(6)) {
            case 0, 1 -> new byte[0];
            case 2 -> new byte[] {0};
            default -> randomKey();
        };
    }

    private Command.Put randomPut() {
        byte[] value = new byte[random.nextInt(40)];
        random.nextBytes(value);
        boolean ignoreValue = random.nextInt(8) == 0;
        return new Command.Put(
                PutRequest.newBuilder()
                        .setKey(ZeroCopyBytes.of(randomKey()))
                        .setValue(
                                ZeroCopyBytes.of(
                                        ignoreValue && random.nextInt(10) > 0
                                                ? new byte[0]
                                                : value))
                        .setLease(random.nextInt(3) == 0 ? randomLeaseId() : 0)
                        .setPrevKv(random.nextInt(3) == 0)
                        .setIgnoreValue(ignoreValue)
                        .setIgnoreLease(random.nextInt(8) == 0)
                        .build());
    }

    private Command.DeleteRange randomDelete() {
        byte[] end = random.nextInt(3) == 0 ? randomRangeEnd() : new byte[0];
        return new Command.DeleteRange(
                DeleteRangeRequest.newBuilder()
                        .setKey(ZeroCopyBytes.of(randomKey()))
                        .setRangeEnd(ZeroCopyBytes.of(end))
                        .setPrevKv(random.nextInt(3) == 0)
                        .build());
    }

    private Command.Txn randomTxn(ReferenceModel model, int depth) {
        List<Compare> compares = new ArrayList<>();
        for (int i = random.nextInt(3); i > 0; i--) compares.add(randomCompare(model));
        return new Command.Txn(compares, randomOps(model, depth), randomOps(model, depth));
    }

    private List<Command.Op> randomOps(ReferenceModel model, int depth) {
        List<Command.Op> ops = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) ops.add(randomOp(model, depth));
        return ops;
    }

    private Command.Op randomOp(ReferenceModel model, int depth) {
        int roll = random.nextInt(10);
        if (roll < 4) return randomPut();
        if (roll < 6) return randomDelete();
        if (roll < 8 && depth > 0) return randomTxn(model, depth - 1);
        return new Command.RangeOp(query(model));
    }

    private Compare randomCompare(ReferenceModel model) {
        CompareTarget target = CompareTarget.forNumber(random.nextInt(5));
        long numericValue =
                target == CompareTarget.VERSION || target == CompareTarget.LEASE
                        ? random.nextInt(4)
                        : random.nextLong(model.revision() + 1);
        byte[] value = new byte[random.nextInt(3)];
        random.nextBytes(value);
        return Requests.compare(
                randomKey(),
                random.nextInt(3) == 0 ? randomRangeEnd() : new byte[0],
                target,
                CompareResult.forNumber(random.nextInt(4)),
                random.nextInt(3) == 0 ? 0 : numericValue,
                value);
    }
}
