package io.quorate.engine.checker;

import org.jspecify.annotations.Nullable;

/**
 * One operation as its client observed it.
 *
 * @param client the client's number, used in reports only
 * @param input the request
 * @param output the response, or null if the outcome is unknown; the operation may then have taken
 *     effect at any time after the call, or never
 * @param callTime the time of the call, on a clock that all clients share
 * @param returnTime the time of the return; ignored if the outcome is unknown
 * @param <I> the input type
 * @param <O> the output type
 */
public record Operation<I, O>(
        int client, I input, @Nullable O output, long callTime, long returnTime) {
    public Operation {
        if (output != null && returnTime < callTime) {
            throw new IllegalArgumentException(
                    "return time " + returnTime + " precedes call time " + callTime);
        }
    }

    /** Returns whether the client received a response. */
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
