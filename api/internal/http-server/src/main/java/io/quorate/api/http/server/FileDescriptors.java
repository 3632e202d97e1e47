package io.quorate.api.http.server;

import com.sun.management.UnixOperatingSystemMXBean;

import java.lang.management.ManagementFactory;

/**
 * Divides the process's open file limit ({@code ulimit -n}) between client connections and
 * everything else. Thread-safe.
 *
 * <p>Clients must never exhaust the file descriptors: storage needs new files to make progress.
 */
public final class FileDescriptors {
    /**
     * The minimum number of descriptors reserved for uses other than client connections; etcd uses
     * the same value.
     */
    public static final int MIN_RESERVED = 150;

    /**
     * The lowest open file limit at which the reserve reaches its maximum, which covers 1,024
     * incoming peer connections.
     */
    public static final int RECOMMENDED_LIMIT = 8192;

    /** The reserve is a quarter of the limit, but half of a low one, up to this many. */
    private static final int LOW_LIMIT_RESERVE = 512;

    private FileDescriptors() {}

    /** Returns the soft limit of this process, or {@link Integer#MAX_VALUE} if it has none. */
    public static int limit() {
        long limit =
                ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean os
                        ? os.getMaxFileDescriptorCount()
                        : -1;
        return limit < 0 ? Integer.MAX_VALUE : Math.clamp(limit, 0, Integer.MAX_VALUE);
    }

    /**
     * Returns how many connections each listener may have open, at least 1. Further connections
     * wait in the kernel's accept queue.
     *
     * @param listenerCount the number of client and metrics listeners in this process; positive
     */
    public static int connectionsPerListener(int listenerCount) {
        return connectionsPerListener(limit(), listenerCount);
    }

    static int connectionsPerListener(int limit, int listenerCount) {
        int share = Math.max(limit / 4, Math.min(limit / 2, LOW_LIMIT_RESERVE));
        int reservedDescriptors = Math.clamp(share, MIN_RESERVED, RECOMMENDED_LIMIT / 4);
        return Math.max(1, (limit - reservedDescriptors) / listenerCount);
    }
}
