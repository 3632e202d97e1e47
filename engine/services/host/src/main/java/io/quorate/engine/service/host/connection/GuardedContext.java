package io.quorate.engine.service.host.connection;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataReader;
import io.helidon.common.buffers.DataWriter;
import io.helidon.webserver.ConnectionContext;
import io.quorate.api.http.server.helidon.ForwardingConnectionContext;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;

/** The reader, writer and executor that a {@link GuardedConnection} gives to Helidon. */
final class GuardedContext extends ForwardingConnectionContext {
    private final GuardedConnection connection;
    private final DataReader reader;
    private final DataWriter writer;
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
        super(delegate);
        this.connection = connection;
        this.reader = reader;
        this.frames = frames;
        this.writer = new TimedWriter(delegate.dataWriter());
        if (frames != null) frames.writeTo(writer::writeNow);
    }

    @Override
    public DataReader dataReader() {
        return reader;
    }

    @Override
    public DataWriter dataWriter() {
        return writer;
    }

    @Override
    public ExecutorService executor() {
        return frames == null ? super.executor() : new StreamExecutor(frames);
    }

    /** Writes one buffer at a time, within the stall timeout. */
    private final class TimedWriter implements DataWriter {
        private final DataWriter delegate;
        private final ResponseHeaderRewriter headers = new ResponseHeaderRewriter();

        TimedWriter(DataWriter delegate) {
            this.delegate = delegate;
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
