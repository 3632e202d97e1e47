package io.quorate.engine.raft;

/**
 * Where the algorithm says what it does. Calls come from the thread that drives the {@link
 * RawNode}, are cheap and must not block. Nothing is said per entry or per message that goes well.
 */
public interface RaftLogger {
    /** Says nothing, at no cost. */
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

    /** Whether lines of this weight are wanted; if not, their text is not even made. */
    default boolean isEnabled(Level level) {
        return true;
    }

    /** Weight of a line. */
    enum Level {
        DEBUG,
        INFO,
        WARN,
        ERROR
    }
}
