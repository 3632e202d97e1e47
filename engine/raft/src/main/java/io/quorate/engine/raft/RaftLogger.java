package io.quorate.engine.raft;

/**
 * Receives Raft's log messages. Called by the thread that drives the {@link RawNode};
 * implementations must be fast and must not block. Nothing is logged per entry or message in normal
 * operation.
 */
public interface RaftLogger {
    /** Discards all messages. */
    RaftLogger NONE =
            new RaftLogger() {
                @Override
                public boolean isEnabled(Level level) {
                    return false;
                }

                @Override
                public void log(Level level, String message) {}
            };

    void log(Level level, String message);

    /** Returns whether a level is enabled. Messages of other levels are not formatted. */
    default boolean isEnabled(Level level) {
        return true;
    }

    /** The severity of a message. */
    enum Level {
        DEBUG,
        INFO,
        WARN,
        ERROR
    }
}
