package io.quorate.engine.service.console.keys;

import io.quorate.api.common.Latin1Strings;
import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.LeaseReader;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.mvcc.KeyScan;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Lists locks and elections. Both consist of keys named {@code NAME/LEASE}, whether created by the
 * server or by a client library, and the key with the lowest create revision is the holder. A queue
 * is reported only if it was scanned completely, because a partial scan could name the wrong
 * holder.
 */
public record LockQueuesQuery(KvReader reader, LeaseReader leases) implements QueryHandler {
    private static final int MAX_QUEUES = 100;
    private static final int MAX_LISTED_WAITERS = 10;
    private static final int MAX_VALUE_BYTES = 100;

    /**
     * A holder or waiter.
     *
     * @param lease the hexadecimal lease ID
     * @param createRevision the create revision of the key
     * @param value a prefix of the value, which election candidates set
     */
    record Waiter(byte[] key, String lease, long createRevision, byte[] value) {}

    /**
     * One lock or election.
     *
     * @param firstWaiters the holder, followed by the next waiters
     */
    record Queue(byte[] key, int length, List<Waiter> firstWaiters) {}

    record QueueList(List<Queue> rows, boolean complete) {}

    @Override
    public QueueList execute(QueryContext context) {
        return VisibleKeys.runQuery(reader, context, keys -> findQueues(keys, context.budget()));
    }

    private QueueList findQueues(VisibleKeys keys, QueryBudget budget) {
        Map<byte[], Queue> queues = new TreeMap<>(Arrays::compareUnsigned);
        long[] leaseIds =
                budget.tryStep()
                        ? leases.all().stream().mapToLong(Lease::id).toArray()
                        : new long[0];
        budget.chargeMemory((long) Long.BYTES * leaseIds.length);
        for (long leaseId : leaseIds) {
            String id = Long.toString(leaseId, 16);
            for (byte[] key : leases.keys(leaseId)) {
                if (queues.size() == MAX_QUEUES || !budget.tryStep()) {
                    return new QueueList(List.copyOf(queues.values()), false);
                }
                if (!Latin1Strings.of(key).endsWith("/" + id)) continue;
                byte[] prefix = Arrays.copyOf(key, key.length - id.length());
                if (queues.containsKey(prefix)) continue;
                scanQueue(prefix, keys, budget).ifPresent(queue -> queues.put(prefix, queue));
            }
        }
        return new QueueList(List.copyOf(queues.values()), !budget.isExhausted());
    }

    private static Optional<Queue> scanQueue(byte[] prefix, VisibleKeys keys, QueryBudget budget) {
        KeySpan span = KeySpan.prefix(prefix);
        if (!keys.viewer().canRead(span)) return Optional.empty();
        var oldestWaiters =
                new TreeSet<>(
                        Comparator.comparingLong(KeyScan.Version::createRevision)
                                .thenComparing(KeyScan.Version::key, Arrays::compareUnsigned));
        int length = keys.count(span);
        for (int position = 0; position < length; position++) {
            if (!budget.tryStep()) return Optional.empty();
            oldestWaiters.add(keys.keyAt(span, position).orElseThrow());
            if (oldestWaiters.size() > MAX_LISTED_WAITERS) oldestWaiters.removeLast();
        }
        if (oldestWaiters.isEmpty()) return Optional.empty();
        return Optional.of(
                new Queue(
                        prefix,
                        length,
                        oldestWaiters.stream().map(version -> toWaiter(version, budget)).toList()));
    }

    private static Waiter toWaiter(KeyScan.Version version, QueryBudget budget) {
        byte[] value = budget.chargeRead(version.value());
        return new Waiter(
                budget.chargeResponse(version.key()),
                Long.toString(version.lease(), 16),
                version.createRevision(),
                Arrays.copyOf(value, Math.min(value.length, MAX_VALUE_BYTES)));
    }
}
