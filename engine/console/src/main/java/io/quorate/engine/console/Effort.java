package io.quorate.engine.console;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * What one question may cost. A heavy one asks {@link #mayGoOn} before each step; when that says
 * no, it answers with what it has and says so. Used by one thread.
 */
final class Effort implements AutoCloseable {
    static final long TURN_NANOS = 500_000;
    static final int TURNS_MAX = 400;
    static final long READ_BYTES_MAX = 64 << 20;
    static final long ANSWER_BYTES_MAX = 1 << 20;
    private static final long NANOS_MAX = Duration.ofSeconds(5).toNanos();

    private final SlowLane lane;
    private final BooleanSupplier gone;
    private boolean inLane;
    private boolean timeIsUp;
    private long began;
    private int turns;
    private long readBytes;
    private long answerBytes;

    /**
     * @param gone whether the page has given the question up
     */
    Effort(SlowLane lane, BooleanSupplier gone) {
        this.lane = lane;
        this.gone = gone;
    }

    /** Waits for a turn in the lane, where one is due. The first step is always allowed. */
    boolean mayGoOn() {
        if (!inLane) {
            lane.enter();
            inLane = true;
            began = lane.now();
            return true;
        }
        if (isSpent()) return false;
        if (lane.turnNanos() >= TURN_NANOS) {
            lane.nextTurn();
            timeIsUp = ++turns >= TURNS_MAX || lane.now() - began >= NANOS_MAX;
        }
        return !timeIsUp;
    }

    /** Whether a limit is reached, or nobody waits for the answer any more. */
    boolean isSpent() {
        return timeIsUp
                || readBytes >= READ_BYTES_MAX
                || answerBytes >= ANSWER_BYTES_MAX
                || gone.getAsBoolean();
    }

    /** Counts bytes that were read from the store, and gives them back. */
    byte[] read(byte[] bytes) {
        readBytes += bytes.length;
        return bytes;
    }

    /** Counts bytes that go into the answer, and gives them back. */
    byte[] told(byte[] bytes) {
        answerBytes += bytes.length;
        return bytes;
    }

    /** Leaves the lane. A question does so early before it waits for another member. */
    @Override
    public void close() {
        if (inLane) lane.leave();
        inLane = false;
    }
}
