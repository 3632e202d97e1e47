package io.quorate.engine.service.console.keys;

import io.quorate.api.common.Latin1Strings;
import io.quorate.engine.node.Leases;
import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.lease.Lease;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Lists one page of the leases whose ID, or one of whose keys, contains a text. A decimal ID must
 * match exactly. The TTLs are fetched from the leader. As in etcd's API, a user sees a lease only
 * with read permission for all of its keys. Only root sees leases without keys.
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
     * @param firstKeys those that contain the text, unless the ID does
     * @param writable whether the user may renew and revoke the lease
     */
    record LeaseSummary(
            String id,
            long granted,
            long remaining,
            int keys,
            List<byte[]> firstKeys,
            boolean writable) {}

    /**
     * One page of leases.
     *
     * @param next the lease ID at which the next page starts
     */
    record Page(List<LeaseSummary> rows, Optional<String> next) {}

    private record VisibleLease(long id, int keys, List<byte[]> firstKeys, boolean writable) {}

    @Override
    public Page execute(QueryContext context) {
        QueryBudget budget = context.budget();
        long from = context.arguments().leaseId("from").orElse(Long.MIN_VALUE);
        var matcher = new SubstringMatcher(context.arguments().bytes("text"));
        String decimalId = context.arguments().text("decimal");
        budget.tryStep();
        long[] ids =
                leases.reader().all().stream()
                        .mapToLong(Lease::id)
                        .filter(id -> id >= from)
                        .sorted()
                        .toArray();
        budget.chargeMemory((long) Long.BYTES * ids.length);
        List<VisibleLease> visibleLeases = new ArrayList<>();
        int position = 0;
        while (position < ids.length && visibleLeases.size() < PAGE_SIZE && budget.tryStep()) {
            find(ids[position++], matcher, decimalId, context).ifPresent(visibleLeases::add);
        }
        budget.close();
        var futures = visibleLeases.stream().map(this::fetchTtl).toList();
        return new Page(
                futures.stream().flatMap(row -> row.join().stream()).toList(),
                position < ids.length
                        ? Optional.of(Long.toString(ids[position], 16))
                        : Optional.empty());
    }

    /** Returns a lease if it matches and the user may see it. */
    private Optional<VisibleLease> find(
            long id, SubstringMatcher matcher, String decimalId, QueryContext context) {
        List<byte[]> keys = leases.reader().keys(id);
        // etcdctl pads an ID with zeros, and the JSON API prints it in decimal.
        String hex = id < 0 ? Long.toString(id, 16) : HexFormat.of().toHexDigits(id);
        boolean idMatches =
                matcher.isIn(Latin1Strings.toArray(hex)) || decimalId.equals(Long.toString(id));
        List<byte[]> firstKeys =
                keys.stream()
                        .filter(key -> idMatches || matcher.isIn(key))
                        .limit(MAX_LISTED_KEYS)
                        .toList();
        if ((!idMatches && firstKeys.isEmpty()) || !context.user().canSeeLease(keys)) {
            return Optional.empty();
        }
        firstKeys.forEach(context.budget()::chargeResponse);
        return Optional.of(
                new VisibleLease(id, keys.size(), firstKeys, context.user().canWriteAll(keys)));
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
                lease.firstKeys,
                lease.writable);
    }
}
