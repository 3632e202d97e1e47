package io.quorate.engine.node.raft;

import static java.lang.System.Logger.Level.DEBUG;
import static java.lang.System.Logger.Level.ERROR;
import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.engine.raft.RaftLogger;

/** Forwards the log messages of the Raft module to a {@link System.Logger}. */
public final class RaftLoggerAdapter implements RaftLogger {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.raft");

    @Override
    public boolean isEnabled(Level level) {
        return LOG.isLoggable(toSystemLevel(level));
    }

    @Override
    public void log(Level level, String message) {
        LOG.log(toSystemLevel(level), message);
    }

    /** Logs etcd's message for a change of the known leader, if any. An ID of 0 means none. */
    static void logLeaderChange(long memberId, long from, long to, long term) {
        if (from == to || !LOG.isLoggable(INFO)) return;
        String change;
        if (from == 0) change = "elected leader %x".formatted(to);
        else if (to == 0) change = "lost leader %x".formatted(from);
        else change = "changed leader from %x to %x".formatted(from, to);
        LOG.log(INFO, "raft.node: %x %s at term %d".formatted(memberId, change, term));
    }

    private static System.Logger.Level toSystemLevel(Level level) {
        return switch (level) {
            case DEBUG -> DEBUG;
            case INFO -> INFO;
            case WARN -> WARNING;
            case ERROR -> ERROR;
        };
    }
}
