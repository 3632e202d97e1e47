package io.quorate.backend.file.wal;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogIdentity;

import org.jspecify.annotations.Nullable;

/**
 * The state of the log after a sequence of batches. It is written to each segment header, so that a
 * segment can be read without its predecessors. Guarded in the same way as the {@link WalGroup}
 * that owns it.
 */
final class WalState {
    private long lastIndex;
    private @Nullable LogIdentity identity;
    private HardState hardState;
    private long baseIndex;
    private long baseTerm;

    WalState(WalRecovery.Result recoveryResult) {
        lastIndex = recoveryResult.index().lastIndex();
        identity = recoveryResult.identity();
        hardState = recoveryResult.hardState();
        baseIndex = recoveryResult.index().baseIndex();
        baseTerm = recoveryResult.index().baseTerm();
    }

    WalState(WalState other) {
        lastIndex = other.lastIndex;
        identity = other.identity;
        hardState = other.hardState;
        baseIndex = other.baseIndex;
        baseTerm = other.baseTerm;
    }

    long lastIndex() {
        return lastIndex;
    }

    long baseIndex() {
        return baseIndex;
    }

    void apply(WalBatch batch) {
        if (!batch.entries.isEmpty()) lastIndex = batch.entries.getLast().index();
        if (batch.hardState != null) hardState = batch.hardState;
        switch (batch.controlKind) {
            case WalFormat.IDENTITY ->
                    identity = new LogIdentity(batch.controlValues[0], batch.controlValues[1]);
            case WalFormat.BASE -> setBase(batch.controlValues);
            case WalFormat.RESET -> {
                setBase(batch.controlValues);
                lastIndex = baseIndex;
                hardState = FileRaftLog.withCommitAtLeast(hardState, baseIndex);
            }
            default -> {}
        }
    }

    private void setBase(long[] controlValues) {
        baseIndex = controlValues[0];
        baseTerm = controlValues[1];
    }

    /**
     * Returns the header of a segment that starts at this state.
     *
     * @param previousId the ID of the previous segment, or 0 if there is none
     */
    WalFormat.SegmentHeader toSegmentHeader(long previousId, long previousEnd) {
        return new WalFormat.SegmentHeader(
                previousId, previousEnd, lastIndex, identity, hardState, baseIndex, baseTerm);
    }
}
