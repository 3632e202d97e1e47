package io.quorate.engine.backup.capture;

import java.time.Duration;

/**
 * When to take snapshots, and how long to keep them.
 *
 * @param snapshotInterval the time between snapshots, unless nothing has changed; positive
 * @param retention how far back every point stays restorable; not negative
 */
public record BackupPolicy(Duration snapshotInterval, Duration retention) {}
