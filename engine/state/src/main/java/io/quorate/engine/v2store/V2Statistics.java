package io.quorate.engine.v2store;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/** The success and failure counts of v2 store operations. Thread-safe. */
public final class V2Statistics {
    private final Map<Operation, Outcomes> outcomes = new EnumMap<>(Operation.class);
    private final LongAdder expiredCount = new LongAdder();
    private final LongAdder watchCount = new LongAdder();

    /** The counted operations, in the order in which etcd reports them. */
    public enum Operation {
        GET,
        SET,
        DELETE,
        UPDATE,
        CREATE,
        COMPARE_AND_SWAP,
        COMPARE_AND_DELETE
    }

    private record Outcomes(LongAdder successCount, LongAdder failureCount) {}

    V2Statistics() {
        for (Operation operation : Operation.values()) {
            outcomes.put(operation, new Outcomes(new LongAdder(), new LongAdder()));
        }
    }

    void recordOutcome(Operation operation, V2Result result) {
        Outcomes counters = outcomes(operation);
        (result instanceof V2Result.Rejection ? counters.failureCount : counters.successCount)
                .increment();
    }

    private Outcomes outcomes(Operation operation) {
        return Objects.requireNonNull(outcomes.get(operation));
    }

    void recordExpired(int nodes) {
        expiredCount.add(nodes);
    }

    void recordWatch() {
        watchCount.increment();
    }

    public long successCount(Operation operation) {
        return outcomes(operation).successCount.sum();
    }

    public long failureCount(Operation operation) {
        return outcomes(operation).failureCount.sum();
    }

    public long expiredCount() {
        return expiredCount.sum();
    }

    /** Returns the number of watch requests, including rejected ones. */
    public long watchCount() {
        return watchCount.sum();
    }
}
