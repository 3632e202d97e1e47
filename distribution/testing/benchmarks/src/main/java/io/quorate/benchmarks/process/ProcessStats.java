package io.quorate.benchmarks.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads a process's resource usage from Linux's {@code /proc}. */
public record ProcessStats(long pid) {
    /** Length of a clock tick in {@code /proc/PID/stat}: 10 ms on current Linux systems. */
    private static final long TICK_NANOS = 10_000_000;

    /** Returns the user and system CPU time so far, in nanoseconds. */
    public long cpuNanos() throws IOException {
        String stat = Files.readString(procFile("stat"));
        // The second field is the command name in parentheses, which may contain spaces.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * TICK_NANOS;
    }

    /** Returns the resident set size in bytes. */
    public long residentBytes() throws IOException {
        return statusBytes("VmRSS:");
    }

    /** Returns the peak resident set size in bytes. */
    public long peakResidentBytes() throws IOException {
        return statusBytes("VmHWM:");
    }

    /** Returns the resident memory that is not backed by a file, in bytes. */
    public long anonymousBytes() throws IOException {
        return statusBytes("RssAnon:");
    }

    /** Returns the bytes that the process has written to storage. */
    public long writtenBytes() throws IOException {
        return readField("io", "write_bytes:");
    }

    private long statusBytes(String field) throws IOException {
        return readField("status", field) * 1024;
    }

    private long readField(String file, String field) throws IOException {
        for (String line : Files.readAllLines(procFile(file))) {
            if (line.startsWith(field)) return Long.parseLong(line.replaceAll("\\D", ""));
        }
        throw new IOException("no " + field + " in " + procFile(file));
    }

    private Path procFile(String file) {
        return Path.of("/proc", Long.toString(pid), file);
    }
}
