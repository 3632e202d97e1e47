package io.quorate.engine.state;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Generates valid and invalid requests over a small set of keys, so that they often conflict. */
final class RandomRequests {
    private final Random random;

    RandomRequests(Random random) {
        this.random = random;
    }

    /** Returns a command that passes the validation before a proposal. */
    Command command(ReferenceModel model) {
        int roll = random.nextInt(100);
        if (roll < 44) return validPut();
        if (roll < 54) return delete();
        if (roll < 86) return validTxn(model);
        if (roll < 96) return leaseCommand();
        return new Command.Compact(compactRevision(model), false);
    }

    private Command leaseCommand() {
        return switch (random.nextInt(5)) {
            case 0, 1 -> new Command.LeaseGrant(leaseId(), ttl());
            case 2 ->
                    new Command.LeaseCheckpoint(
                            List.of(
                                    new Command.Checkpoint(leaseId(), random.nextInt(9)),
                                    new Command.Checkpoint(leaseId(), 5)));
            default -> new Command.LeaseRevoke(leaseId());
        };
    }

    /** Returns one of a few lease IDs, or 0. */
    private long leaseId() {
        long[] ids = {1, 2, Long.MAX_VALUE, -4, 3, 0};
        return ids[random.nextInt(ids.length)];
    }

    private long ttl() {
        return random.nextInt(10) == 0
                ? Lease.MAX_TTL_SECONDS + 1
                : random.nextLong(Lease.MAX_TTL_SECONDS + 1);
    }

    private long compactRevision(ReferenceModel model) {
        if (random.nextInt(4) == 0) return revision(model);
        return model.revision() - random.nextInt(20);
    }

    private Command.Put validPut() {
        while (true) {
            Command.Put put = put();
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
            Command.Txn txn = txn(model, 2);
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
                key(),
                rangeEnd(),
                random.nextInt(3) == 0 ? random.nextInt(12) - 1 : 0,
                random.nextBoolean() ? revision(model) : 0,
                random.nextBoolean()
                        ? RangeQuery.Order.NONE
                        : RangeQuery.Order.of(random.nextInt(3)),
                random.nextBoolean()
                        ? RangeQuery.SortTarget.KEY
                        : RangeQuery.SortTarget.of(random.nextInt(5)),
                random.nextInt(5) == 0,
                random.nextInt(8) == 0,
                revisionFilter(model),
                revisionFilter(model),
                revisionFilter(model),
                revisionFilter(model));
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
        long oldest = Math.max(1, model.compactRevision());
        return oldest + random.nextLong(model.revision() - oldest + 1);
    }

    private long revisionFilter(ReferenceModel model) {
        return random.nextInt(10) == 0 ? random.nextLong(model.revision() + 2) : 0;
    }

    private byte[] key() {
        byte[] key = new byte[1 + random.nextInt(2)];
        byte[] alphabet = {0, 1, 'a', 'b', 'c', 'd', 'e', 'f', (byte) 0x80, (byte) 0xff};
        for (int i = 0; i < key.length; i++) key[i] = alphabet[random.nextInt(alphabet.length)];
        return key;
    }

    private byte[] rangeEnd() {
        return switch (random.nextInt(6)) {
            case 0, 1 -> new byte[0];
            case 2 -> new byte[] {0};
            default -> key();
        };
    }

    private Command.Put put() {
        byte[] value = new byte[random.nextInt(40)];
        random.nextBytes(value);
        boolean ignoreValue = random.nextInt(8) == 0;
        return new Command.Put(
                key(),
                ignoreValue && random.nextInt(10) > 0 ? new byte[0] : value,
                random.nextInt(3) == 0 ? leaseId() : 0,
                random.nextInt(3) == 0,
                ignoreValue,
                random.nextInt(8) == 0);
    }

    private Command.DeleteRange delete() {
        byte[] end = random.nextInt(3) == 0 ? rangeEnd() : new byte[0];
        return new Command.DeleteRange(key(), end, random.nextInt(3) == 0);
    }

    private Command.Txn txn(ReferenceModel model, int depth) {
        List<Command.Compare> compares = new ArrayList<>();
        for (int i = random.nextInt(3); i > 0; i--) compares.add(compare(model));
        return new Command.Txn(compares, ops(model, depth), ops(model, depth));
    }

    private List<Command.Op> ops(ReferenceModel model, int depth) {
        List<Command.Op> ops = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) ops.add(op(model, depth));
        return ops;
    }

    private Command.Op op(ReferenceModel model, int depth) {
        int roll = random.nextInt(10);
        if (roll < 4) return new Command.PutOp(put());
        if (roll < 6) return new Command.DeleteRangeOp(delete());
        if (roll < 8 && depth > 0) return new Command.TxnOp(txn(model, depth - 1));
        return new Command.RangeOp(query(model));
    }

    private Command.Compare compare(ReferenceModel model) {
        Command.Target target = Command.Target.values()[random.nextInt(5)];
        long number =
                target == Command.Target.VERSION || target == Command.Target.LEASE
                        ? random.nextInt(4)
                        : random.nextLong(model.revision() + 1);
        byte[] value = new byte[random.nextInt(3)];
        random.nextBytes(value);
        return new Command.Compare(
                key(),
                random.nextInt(3) == 0 ? rangeEnd() : new byte[0],
                target,
                Command.Relation.values()[random.nextInt(4)],
                random.nextInt(3) == 0 ? 0 : number,
                value);
    }
}
