package io.quorate.engine.v2store;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/** The success and failure counts of v2 store operations. Thread-safe. */
public final class V2Statistics {
    private final Map<Operation, Outcomes> outcomes = new EnumMap<>(Operation.class);
    private final LongAdder expired = new LongAdder();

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

    private record Outcomes(LongAdder succeeded, LongAdder failed) {}

    V2Statistics() {
        for (Operation operation : Operation.values()) {
            outcomes.put(operation, new Outcomes(new LongAdder(), new LongAdder()));
        }
    }

    void recordOutcome(Operation operation, V2Result result) {
        Outcomes counters = outcomes(operation);
        (result instanceof V2Result.Rejection ? counters.failed : counters.succeeded).increment();
    }

    private Outcomes outcomes(Operation operation) {
        return Objects.requireNonNull(outcomes.get(operation));
    }

    void recordExpired(int nodes) {
        expired.add(nodes);
    }

    public long succeeded(Operation operation) {
        return outcomes(operation).succeeded.sum();
    }

    public long failed(Operation operation) {
        return outcomes(operation).failed.sum();
    }

    public long expired() {
        return expired.sum();
    }
}
