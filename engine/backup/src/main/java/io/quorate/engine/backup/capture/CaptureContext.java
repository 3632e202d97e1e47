package io.quorate.engine.backup.capture;

import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * Everything that would make the uploader nondeterministic. A simulation replaces it.
 *
 * @param nanoTime a monotonic clock, for timeouts
 * @param wallClock the time of day, for names and retention
 * @param random chooses IDs and staggers failovers
 * @param background runs snapshot uploads, scans and retention, without delaying each other
 * @param onFailure receives each failure, on any thread
 */
record CaptureContext(
        LongSupplier nanoTime,
        InstantSource wallClock,
        RandomGenerator random,
        Executor background,
        Consumer<Throwable> onFailure) {}
