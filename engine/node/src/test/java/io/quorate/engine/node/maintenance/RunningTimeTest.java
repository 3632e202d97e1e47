package io.quorate.engine.node.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.runtime.Ticker;
import io.quorate.engine.settings.AutoCompaction;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Restarts compactors on a manual clock. The revision is the running time in seconds. */
class RunningTimeTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    @TempDir private Path directory;
    private long nanos;
    private long revision = 1;
    private long compacted;

    private final AutoCompactor.Host host =
            new AutoCompactor.Host(
                    () -> revision,
                    () -> true,
                    target -> {
                        compacted = target;
                        return CompletableFuture.completedFuture(null);
                    });

    @ParameterizedTest
    @CsvSource({
        "30, 15, true",
        "30, 15, false",
        "100, 3, false",
        "3600, 1500, false",
        "7200, 300, true"
    })
    void periodicCompactionContinuesAfterRestarts(long period, int runSeconds, boolean cleanStop) {
        while (revision < 4 * period) {
            run(runSeconds, cleanStop, time -> periodic(period, time));
            assertTrue(compacted == 0 || compacted <= revision - period, "too early");
        }
        assertTrue(compacted > revision - 2.2 * period, compacted + " of " + revision);
    }

    @Test
    void revisionCompactionContinuesAfterRestarts() {
        for (int i = 0; i < 4; i++) {
            run(
                    100,
                    true,
                    time ->
                            new RevisionCompactor(
                                    new AutoCompaction.Revisions(10), host, time::nanos));
        }
        assertEquals(291, compacted);
    }

    @Test
    void longerRetentionAppliesToEarlierSamples() {
        run(25, true, time -> periodic(30, time));
        run(70, true, time -> periodic(100, time));
        assertEquals(0, compacted);
        run(10, true, time -> periodic(100, time));
        assertEquals(1, compacted);
    }

    @Test
    void samplesSurviveAStartAtWhichTheLogIsNotYetReplayed() {
        run(39, false, time -> periodic(30, time));
        long replayed = revision;
        revision = 1;
        compacted = 0;
        run(3, false, time -> periodic(30, time));
        assertEquals(0, compacted);

        revision = replayed;
        run(6, false, time -> periodic(30, time));

        assertTrue(compacted > 4, "compacted to " + compacted);
    }

    @Test
    void damagedFileStartsTheClockAtZero() throws IOException {
        run(7, true, time -> periodic(30, time));
        assertEquals(7 * SECOND, open(null).nanos());
        byte[] saved = Files.readAllBytes(file());
        for (int i = 0; i < saved.length; i++) {
            byte[] flipped = saved.clone();
            flipped[i] ^= 1;
            for (byte[] damaged : List.of(flipped, Arrays.copyOf(saved, i))) {
                Files.write(file(), damaged);
                RunningTime time = open(null);
                assertEquals(0, time.nanos());
                assertTrue(time.samples().isEmpty());
            }
        }
    }

    private AutoCompactor periodic(long seconds, RunningTime time) {
        return new PeriodicCompactor(
                new AutoCompaction.Periodic(Duration.ofSeconds(seconds)), host, time);
    }

    private Path file() {
        return directory.resolve("running-time");
    }

    private RunningTime open(Ticker ticker) {
        return new RunningTime(Optional.of(file()), () -> nanos, ticker);
    }

    /** Runs a member after a day of downtime. */
    private void run(int seconds, boolean cleanStop, Function<RunningTime, AutoCompactor> factory) {
        nanos += Duration.ofDays(1).toNanos();
        List<Runnable> ticks = new ArrayList<>();
        RunningTime time =
                open((_, tick) -> {
                    ticks.add(tick);
                    return () -> {};
                });
        AutoCompactor compactor = factory.apply(time);
        time.start(compactor.interval(), compactor::tick);
        for (int i = 0; i < seconds; i++) {
            nanos += SECOND;
            revision++;
            ticks.forEach(Runnable::run);
            if (!cleanStop) time.saveIfDue();
        }
        if (cleanStop) time.close();
    }
}
