package io.quorate.engine.server.storage;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.spi.storage.StateStore;

import java.util.Map;

/** Defragments the state store at start-up if enough space can be reclaimed. */
public final class StartupDefragmenter {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");
    private static final int MIB_SHIFT = 20;

    private StartupDefragmenter() {}

    /**
     * Defragments if the threshold is reached.
     *
     * @param thresholdMegabytes the minimum reclaimable space in MiB, at least 1
     * @throws io.quorate.spi.storage.StorageException if defragmentation fails
     */
    public static void run(StateStore state, long thresholdMegabytes) {
        // Clamp the threshold, so that a huge value cannot overflow.
        long thresholdBytes =
                Math.min(thresholdMegabytes, Long.MAX_VALUE >> MIB_SHIFT) << MIB_SHIFT;
        if (state.sizeOnDisk() - state.sizeInUse() < thresholdBytes) {
            Map<String, Object> fields = sizeFields(state);
            fields.put("bootstrap-defrag-threshold-bytes", thresholdBytes);
            LOG.log(INFO, "Skipping defragmentation", fields);
            return;
        }
        LOG.log(INFO, "defragmenting", sizeFields(state));
        state.defragment();
        LOG.log(INFO, "finished defragmenting directory", sizeFields(state));
    }

    private static Map<String, Object> sizeFields(StateStore state) {
        return LogFields.of(
                "current-db-size-bytes",
                state.sizeOnDisk(),
                "current-db-size-in-use-bytes",
                state.sizeInUse());
    }
}
