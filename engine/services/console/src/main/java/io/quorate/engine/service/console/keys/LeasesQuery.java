package io.quorate.engine.service.console.keys;

import io.quorate.engine.node.Leases;
import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.lease.Lease;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Lists one page of leases with their TTLs, which are fetched from the leader. As in etcd's API, a
 * user sees a lease only with read permission for all of its keys. Only root sees leases without
 * keys.
 */
public record LeasesQuery(Leases leases) implements QueryHandler {
    private static final int PAGE_SIZE = 25;
    private static final int MAX_LISTED_KEYS = 3;

    /**
     * One lease.
     *
     * @param id the hexadecimal lease ID
     * @param granted the granted TTL in seconds
     * @param remaining the remaining TTL in seconds
     */
    record LeaseSummary(
            String id, long granted, long remaining, int keys, List<byte[]> firstKeys) {}

    /**
     * One page of leases.
     *
     * @param next the offset of the next page
     */
    record Page(List<LeaseSummary> rows, Optional<Integer> next) {}

    private record VisibleLease(long id, int keys, List<byte[]> firstKeys) {}

    @Override
    public Page execute(QueryContext context) {
        QueryBudget budget = context.budget();
        long[] ids =
                budget.tryStep()
                        ? leases.reader().all().stream().mapToLong(Lease::id).sorted().toArray()
                        : new long[0];
        budget.chargeMemory((long) Long.BYTES * ids.length);
        List<VisibleLease> visibleLeases = new ArrayList<>();
        int position = Math.clamp(context.arguments().number("from"), 0, ids.length);
        for (;
                position < ids.length && visibleLeases.size() < PAGE_SIZE && budget.tryStep();
                position++) {
            List<byte[]> keys = leases.reader().keys(ids[position]);
            if (!context.user().canSeeLease(keys)) continue;
            visibleLeases.add(
                    new VisibleLease(
                            ids[position],
                            keys.size(),
                            keys.stream()
                                    .limit(MAX_LISTED_KEYS)
                                    .map(budget::chargeResponse)
                                    .toList()));
        }
        budget.close();
        var futures = visibleLeases.stream().map(this::fetchTtl).toList();
        return new Page(
                futures.stream().flatMap(row -> row.join().stream()).toList(),
                Optional.of(position).filter(next -> next < ids.length));
    }

    /**
     * Fetches the TTL of a lease. The result is empty if the lease has expired or been revoked in
     * the meantime.
     */
    private CompletableFuture<Optional<LeaseSummary>> fetchTtl(VisibleLease lease) {
        return leases.timeToLive(lease.id)
                .thenApply(timeToLive -> timeToLive.map(ttl -> toSummary(lease, ttl)));
    }

    private static LeaseSummary toSummary(VisibleLease lease, LeaseTimeToLive timeToLive) {
        return new LeaseSummary(
                Long.toString(lease.id, 16),
                timeToLive.grantedTtl(),
                timeToLive.remainingTtl(),
                lease.keys,
                lease.firstKeys);
    }
}
