package io.quorate.engine.checker;

/**
 * One operation of a client, as the client saw it.
 *
 * @param client its name, for people
 * @param input what it asked for
 * @param output what it was told; null when the outcome is unknown, so that it may have happened at
 *     any time after the call, or never
 * @param callTime when it was asked, on a clock that all clients share
 * @param returnTime when it was told; of no meaning when the outcome is unknown
 * @param <I> type of what is asked
 * @param <O> type of what is told
 */
public record Operation<I, O>(int client, I input, O output, long callTime, long returnTime) {
    public Operation {
        if (output != null && returnTime < callTime) {
            throw new IllegalArgumentException("told at " + returnTime + ", asked at " + callTime);
        }
    }

    /** Whether the client was told what became of it. */
    public boolean hasKnownOutcome() {
        return output != null;
    }

    @Override
    public String toString() {
        String suffix =
                hasKnownOutcome()
                        ? "..%d] %s -> %s".formatted(returnTime, input, output)
                        : "..?] " + input;
        return "[%d%s (client %d)".formatted(callTime, suffix, client);
    }
}
