package io.quorate.engine.service.console.keys;

import io.quorate.engine.node.Leases;
import io.quorate.engine.service.console.query.ConsoleException;
import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.model.EtcdError;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/** Lists one page of the keys of a lease. The read is linearizable, because it precedes Revoke. */
public record LeaseKeysQuery(Leases leases) implements QueryHandler {
    private static final int PAGE_SIZE = 500;

    /**
     * One page of keys.
     *
     * @param next the first key of the next page
     * @param count the number of keys in all pages
     * @param checksum of the keys in all pages, to detect a change
     */
    record Page(List<byte[]> rows, Optional<byte[]> next, int count, long checksum) {}

    @Override
    public Page execute(QueryContext context) {
        long id = context.arguments().leaseId("id").orElse(0);
        if (leases.timeToLive(id).join().isEmpty()) {
            throw new ConsoleException(404, "The lease has expired or been revoked.");
        }
        QueryBudget budget = context.budget();
        budget.tryStep();
        List<byte[]> keys = leases.reader().keys(id);
        if (!context.user().canSeeLease(keys)) throw EtcdError.PERMISSION_DENIED.exception();

        byte[] from = context.arguments().bytes("from");
        List<byte[]> rows = new ArrayList<>();
        Optional<byte[]> next = Optional.empty();
        for (byte[] key : keys) {
            if (next.isPresent() || Arrays.compareUnsigned(key, from) < 0) continue;
            if (rows.size() == PAGE_SIZE || budget.isExhausted()) next = Optional.of(key);
            else rows.add(budget.chargeResponse(key));
        }
        return new Page(rows, next, keys.size(), checksum(keys));
    }

    static long checksum(List<byte[]> keys) {
        var checksum = new CRC32C();
        for (byte[] key : keys) {
            checksum.update(key.length);
            checksum.update(key);
        }
        return checksum.getValue();
    }
}
