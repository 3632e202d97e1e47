package io.quorate.transport.common.framed;

import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Tells the process at one peer's URL from other processes with the same member ID, such as a
 * cloned virtual machine, by the random process IDs in the handshakes (ADR 51). Thread-safe.
 *
 * <p>Another process is refused while the dialed connection is open. It may be the successor of one
 * whose connection has yet to time out. But if the dialed process responds to a later ping, both
 * have run at once, and the other stays refused until it is found at the peer's URL.
 */
final class CopyDetector {
    /** Stands for the process ID while there is no dialed connection. */
    static final long UNKNOWN = 0;

    private static final int MAX_SUSPECTS = 16;

    private final SequencedMap<Long, Suspect> suspects = new LinkedHashMap<>();
    private long dialedProcessId = UNKNOWN;

    private record Suspect(long firstSeenNanos, boolean confirmed) {}

    /** Sets the process of the dialed connection, or {@link #UNKNOWN} when that has ended. */
    synchronized void setDialedProcess(long processId) {
        dialedProcessId = processId;
        suspects.remove(processId);
        suspects.values().removeIf(suspect -> !suspect.confirmed);
    }

    /** Returns whether to refuse a process that connects at this {@link System#nanoTime}. */
    synchronized boolean refuses(long processId, long nowNanos) {
        if (dialedProcessId != UNKNOWN && processId != dialedProcessId) {
            suspects.putIfAbsent(processId, new Suspect(nowNanos, false));
            if (suspects.size() > MAX_SUSPECTS) suspects.pollFirstEntry();
        }
        return suspects.containsKey(processId);
    }

    /**
     * Records that the dialed process has responded to the ping of this {@link System#nanoTime}.
     */
    synchronized void onResponse(long sentNanos) {
        suspects.replaceAll((_, suspect) ->
                sentNanos - suspect.firstSeenNanos > 0
                        ? new Suspect(suspect.firstSeenNanos, true)
                        : suspect);
    }
}
