package io.quorate.benchmarks.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** What Linux tells of a process. */
public record ProcessStats(long pid) {
    /** What Linux counts CPU time of processes in, on every machine of today: 1/100 s. */
    private static final long TICK_NANOS = 10_000_000;

    /** CPU time the process has used so far, user and system, in nanoseconds. */
    public long cpuNanos() throws IOException {
        String stat = Files.readString(proc("stat"));
        // The second field is the program's name in brackets and may hold blanks.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * TICK_NANOS;
    }

    /** Resident memory in bytes. */
    public long residentBytes() throws IOException {
        return statusBytes("VmRSS:");
    }

    /** The most resident memory that there was, in bytes. */
    long peakBytes() throws IOException {
        return statusBytes("VmHWM:");
    }

    private long statusBytes(String field) throws IOException {
        for (String line : Files.readAllLines(proc("status"))) {
            if (line.startsWith(field)) {
                return Long.parseLong(line.replaceAll("\\D", "")) * 1024;
            }
        }
        throw new IOException("no " + field + " in " + proc("status"));
    }

    private Path proc(String file) {
        return Path.of("/proc", Long.toString(pid), file);
    }
}
