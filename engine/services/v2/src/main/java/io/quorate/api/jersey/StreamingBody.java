package io.quorate.api.jersey;

import io.quorate.api.common.FairYield;
import io.quorate.api.common.LogFields;
import io.quorate.api.http.HttpResponseWriter;

import java.util.concurrent.CancellationException;
import java.util.function.Consumer;

/**
 * A response entity that is written after the status and headers have been sent, possibly much
 * later. While it waits, it retains only its thread and the connection.
 */
public interface StreamingBody extends AutoCloseable {
    /** Receives a body in chunks. */
    @FunctionalInterface
    interface Output extends Consumer<byte[]> {
        /** See {@link HttpResponseWriter#beginChunk}. */
        default void beginChunk(long length) {}
    }

    /**
     * Writes the body, returning when it is complete. Runs on a dedicated thread, which is
     * interrupted if the client disconnects.
     *
     * @param out sends a chunk immediately; blocks while the client applies backpressure, and
     *     throws {@link CancellationException} once the client has disconnected
     * @throws InterruptedException promptly after an interrupt
     */
    void write(Output out) throws InterruptedException;

    /** Releases resources. Always called, even if nothing was written. */
    @Override
    void close();

    /**
     * Writes and closes this body, and ends a response that has begun. If writing fails, the
     * response is aborted, so that the client cannot mistake it for a complete one.
     */
    default void writeAndEnd(HttpResponseWriter response) {
        var fairYield = new FairYield();
        try (StreamingBody body = this) {
            body.write(
                    new Output() {
                        @Override
                        public void beginChunk(long length) {
                            response.beginChunk(length);
                        }

                        @Override
                        public void accept(byte[] chunk) {
                            if (response.isEnded()) throw new CancellationException();
                            response.write(chunk);
                            // A small chunk is an event that the body has waited for, not part of a
                            // long run.
                            if (chunk.length > 8 << 10) fairYield.onResponseProgress(chunk.length);
                        }
                    });
        } catch (InterruptedException e) {
            // The client has disconnected.
        } catch (RuntimeException | Error e) {
            if (e instanceof CancellationException && response.isEnded()) return;
            LogFields.logger("io.quorate.api.jersey")
                    .log(
                            System.Logger.Level.WARNING,
                            "aborted a response",
                            LogFields.of("error", String.valueOf(e.getMessage())));
            response.resetStream();
            return;
        }
        response.end();
    }
}
