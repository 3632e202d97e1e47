package io.quorate.engine.service.host.connection;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataReader;
import io.helidon.common.buffers.DataWriter;
import io.helidon.webserver.ConnectionContext;
import io.quorate.api.http.server.helidon.StreamConnectionContext;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;

/** The reader, writer and executor that a {@link GuardedConnection} gives to Helidon. */
final class GuardedContext extends StreamConnectionContext {
    private final @Nullable Http2Input frames;

    /**
     * Creates the context.
     *
     * @param frames the source of the reader; null for HTTP/1.1
     */
    GuardedContext(
            ConnectionContext delegate,
            GuardedConnection connection,
            DataReader reader,
            @Nullable Http2Input frames) {
        super(
                delegate.serverSocket(),
                delegate.listenerContext(),
                delegate.router(),
                reader,
                new TimedWriter(delegate.dataWriter(), connection, frames));
        this.frames = frames;
        if (frames != null) frames.writeTo(dataWriter()::writeNow);
    }

    @Override
    public ExecutorService executor() {
        return frames == null ? super.executor() : new StreamExecutor(frames);
    }

    /** Writes one buffer at a time, within the stall timeout. */
    private static final class TimedWriter implements DataWriter {
        private final DataWriter delegate;
        private final GuardedConnection connection;
        private final @Nullable Http2Input frames;
        private final ResponseHeaderRewriter headers = new ResponseHeaderRewriter();

        TimedWriter(
                DataWriter delegate, GuardedConnection connection, @Nullable Http2Input frames) {
            this.delegate = delegate;
            this.connection = connection;
            this.frames = frames;
        }

        @Override
        public void write(BufferData... buffers) {
            writeNow(buffers);
        }

        @Override
        public void write(BufferData buffer) {
            writeNow(buffer);
        }

        @Override
        public void writeNow(BufferData... buffers) {
            writeNow(BufferData.create(buffers));
        }

        @Override
        public synchronized void writeNow(BufferData buffer) {
            try (var _ = connection.beginWait()) {
                delegate.writeNow(
                        frames == null ? buffer : headers.rewrite(frames.observeOutbound(buffer)));
            }
        }
    }

    /**
     * Receives the task of each new stream, on the reader thread, directly after its header block.
     */
    private static final class StreamExecutor extends AbstractExecutorService {
        private final Http2Input frames;

        StreamExecutor(Http2Input frames) {
            this.frames = frames;
        }

        @Override
        public void execute(Runnable task) {
            frames.startStream(task);
        }

        @Override
        public void shutdown() {}

        @Override
        public List<Runnable> shutdownNow() {
            return List.of();
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return false;
        }
    }
}
