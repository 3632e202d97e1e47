package io.quorate.engine.node.maintenance;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.FileErrors;
import io.quorate.api.common.LogFields;
import io.quorate.engine.node.runtime.Ticker;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;

/**
 * A clock that runs while the member does, and continues after a restart. A task with a period on
 * this clock is done however often the member restarts. Neither downtime nor a change of the wall
 * clock counts. Thread-safe.
 *
 * <p>The file holds big-endian 64-bit numbers: the format version 1, the time in nanoseconds, the
 * time and the revision of each {@link Sample}, and the CRC-32C of all that. Without a valid file,
 * the clock starts at zero, which only delays the tasks.
 */
final class RunningTime implements Ticker {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** The precision of ticks, and the period with which to call {@link #saveIfDue}. */
    static final Duration RESOLUTION = Duration.ofSeconds(1);

    private static final long FORMAT_VERSION = 1;
    private static final int FIXED_BYTES = 3 * Long.BYTES;
    private static final int SAMPLE_BYTES = 2 * Long.BYTES;

    /** A crash loses at most the time since the start divided by this, or a minute. */
    private static final int SAVE_DIVISOR = 8;

    private static final long MAX_SAVE_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /** A revision that the state had reached at a time of this clock. */
    record Sample(long nanos, long revision) {}

    private final Optional<Path> file;
    private final LongSupplier nanoTime;
    private final Ticker ticker;
    private final Deque<Sample> samples = new ConcurrentLinkedDeque<>();
    private final long startNanoTime;
    private final long earlierNanos;

    // Guarded by this.
    private long nextSaveUptime;
    private boolean saveFailed;
    private boolean closed;

    /**
     * Continues the clock of an earlier start.
     *
     * @param file empty if the member keeps no data across restarts
     */
    RunningTime(Optional<Path> file, LongSupplier nanoTime, Ticker ticker) {
        this.file = file;
        this.nanoTime = nanoTime;
        this.ticker = ticker;
        this.earlierNanos = file.map(this::load).orElse(0L);
        this.startNanoTime = nanoTime.getAsLong();
    }

    private long load(Path path) {
        try {
            ByteBuffer in = ByteBuffer.wrap(Files.readAllBytes(path));
            int end = in.limit() - Long.BYTES;
            if (in.limit() < FIXED_BYTES
                    || in.getLong() != FORMAT_VERSION
                    || in.getLong(end) != checksum(in.array(), end)) {
                throw new IOException("the file is damaged, or has a later format");
            }
            long nanos = in.getLong();
            while (in.position() < end) {
                samples.add(new Sample(in.getLong(), in.getLong()));
            }
            return nanos;
        } catch (NoSuchFileException e) {
            return 0;
        } catch (IOException e) {
            LOG.log(
                    WARNING,
                    "failed to read the running time; automatic compaction waits for a full period",
                    LogFields.of("path", path, "error", FileErrors.reason(e)));
            return 0;
        }
    }

    /** Returns the total running time, in nanoseconds. */
    long nanos() {
        return earlierNanos + uptimeNanos();
    }

    private long uptimeNanos() {
        return nanoTime.getAsLong() - startNanoTime;
    }

    /** Returns the modifiable samples that are saved with the clock, oldest first. */
    Deque<Sample> samples() {
        return samples;
    }

    /** Ticks when the running time passes a multiple of the period. */
    @Override
    public Handle start(Duration period, Runnable tick) {
        if (period.compareTo(RESOLUTION) <= 0) return ticker.start(period, tick);
        var periods = new AtomicLong(nanos() / period.toNanos());
        return ticker.start(
                RESOLUTION,
                () -> {
                    long current = nanos() / period.toNanos();
                    if (periods.getAndSet(current) < current) tick.run();
                });
    }

    /** Saves the clock at growing intervals. */
    synchronized void saveIfDue() {
        long uptime = uptimeNanos();
        if (closed || uptime < nextSaveUptime) return;
        nextSaveUptime = uptime + Math.min(uptime / SAVE_DIVISOR, MAX_SAVE_INTERVAL_NANOS);
        file.ifPresent(this::save);
    }

    /** Saves the clock for the last time. */
    synchronized void close() {
        if (!closed) file.ifPresent(this::save);
        closed = true;
    }

    private void save(Path path) {
        List<Sample> copy = List.copyOf(samples);
        ByteBuffer out = ByteBuffer.allocate(FIXED_BYTES + copy.size() * SAMPLE_BYTES);
        out.putLong(FORMAT_VERSION).putLong(nanos());
        copy.forEach(sample -> out.putLong(sample.nanos).putLong(sample.revision));
        out.putLong(checksum(out.array(), out.position()));
        try {
            DurableFiles.write(path, out.array());
            saveFailed = false;
        } catch (IOException e) {
            if (saveFailed) return;
            saveFailed = true;
            LOG.log(
                    WARNING,
                    "failed to save the running time; a restart will delay automatic compaction",
                    LogFields.of("path", path, "error", FileErrors.reason(e)));
        }
    }

    private static long checksum(byte[] bytes, int length) {
        var crc = new CRC32C();
        crc.update(bytes, 0, length);
        return crc.getValue();
    }
}
