package io.quorate.engine.console;

import io.quorate.engine.node.LeaseTime;
import io.quorate.engine.node.Node;
import io.quorate.engine.state.Lease;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A page of leases with their clocks, which the leader is asked for. A user sees a lease if it may
 * read all of its keys, as with etcd's API (LE-14); root alone sees those without keys.
 */
record LeaseList(Node node) implements Question {
    private static final int PAGE = 25;
    private static final int KEYS_NAMED = 3;

    /**
     * @param id in hex
     * @param granted seconds
     * @param left seconds
     */
    record Row(String id, long granted, long left, int keys, List<byte[]> firstKeys) {}

    /**
     * @param next the place in the list where the next page begins
     */
    record Page(List<Row> rows, Optional<Integer> next) {}

    private record Chosen(long id, int keys, List<byte[]> firstKeys) {}

    @Override
    public Page answer(Inquiry inquiry) {
        Effort effort = inquiry.effort();
        long[] ids =
                effort.mayGoOn()
                        ? node.state().leases().stream().mapToLong(Lease::id).sorted().toArray()
                        : new long[0];
        List<Chosen> chosen = new ArrayList<>();
        int at = Math.clamp(inquiry.arguments().number("from"), 0, ids.length);
        for (; at < ids.length && chosen.size() < PAGE && effort.mayGoOn(); at++) {
            List<byte[]> keys = node.state().leaseKeys(ids[at]);
            if (!inquiry.viewer().mayKnowLeaseOf(keys)) continue;
            chosen.add(
                    new Chosen(
                            ids[at],
                            keys.size(),
                            keys.stream().limit(KEYS_NAMED).map(effort::told).toList()));
        }
        effort.close();
        var asked = chosen.stream().map(this::timed).toList();
        return new Page(
                asked.stream().flatMap(row -> row.join().stream()).toList(),
                Optional.of(at).filter(next -> next < ids.length));
    }

    /** The row is empty for a lease that has ended meanwhile. */
    private CompletableFuture<Optional<Row>> timed(Chosen lease) {
        return node.leaseTimeToLive(lease.id).thenApply(time -> time.map(its -> row(lease, its)));
    }

    private static Row row(Chosen lease, LeaseTime time) {
        return new Row(
                Long.toString(lease.id, 16),
                time.granted(),
                time.left(),
                lease.keys,
                lease.firstKeys);
    }
}
