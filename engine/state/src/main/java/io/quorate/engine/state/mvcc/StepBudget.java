package io.quorate.engine.state.mvcc;

/** The records and bytes that a compaction step may still process. Not thread-safe. */
final class StepBudget {
    private long records;
    private long bytes;

    StepBudget(long records, long bytes) {
        this.records = records;
        this.bytes = bytes;
    }

    /** Returns a separate budget for a multiple of the remaining records. */
    StepBudget times(int factor) {
        return new StepBudget(factor * records, bytes);
    }

    boolean isSpent() {
        return records <= 0 || bytes <= 0;
    }

    /** Accounts for one record. */
    void charge(int recordBytes) {
        records--;
        bytes -= recordBytes;
    }
}
