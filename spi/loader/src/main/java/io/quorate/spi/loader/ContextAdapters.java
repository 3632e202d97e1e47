package io.quorate.spi.loader;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.RaftLogDecorator;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStoreDecorator;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Extends {@link ContextProxy} to the abstract classes in the SPIs, which cannot be proxied. */
final class ContextAdapters {
    private ContextAdapters() {}

    static final class Log extends RaftLogDecorator {
        Log(RaftLog proxy) {
            super(proxy);
        }

        @Override
        public CompletableFuture<Void> append(
                List<LogEntry> entries, @Nullable HardState hardState) {
            return delegate().append(entries, hardState);
        }

        @Override
        public List<LogEntry> read(long from, long toExclusive, long maxBytes) {
            return delegate().read(from, toExclusive, maxBytes);
        }
    }

    static final class State extends StateStoreDecorator {
        State(StateStore proxy) {
            super(proxy);
        }

        @Override
        public CompletableFuture<Void> commit(
                WriteBatch batch, LogPosition position, Durability durability) {
            return delegate().commit(batch, position, durability);
        }

        @Override
        public ReadView view() {
            return delegate().view();
        }

        @Override
        public SnapshotInstaller beginInstall(LogPosition position) {
            return delegate().beginInstall(position);
        }
    }

    static final class Input extends InputStream {
        private final InputStream stream;
        private final ClassLoader owner;

        Input(InputStream stream, ClassLoader owner) {
            this.stream = stream;
            this.owner = owner;
        }

        @Override
        public int read() throws IOException {
            try (var _ = ContextScope.enter(owner)) {
                return stream.read();
            }
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            try (var _ = ContextScope.enter(owner)) {
                return stream.read(bytes, offset, length);
            }
        }

        @Override
        public int available() throws IOException {
            try (var _ = ContextScope.enter(owner)) {
                return stream.available();
            }
        }

        @Override
        public void close() throws IOException {
            try (var _ = ContextScope.enter(owner)) {
                stream.close();
            }
        }
    }

    static final class Output extends OutputStream {
        private final OutputStream stream;
        private final ClassLoader owner;

        Output(OutputStream stream, ClassLoader owner) {
            this.stream = stream;
            this.owner = owner;
        }

        @Override
        public void write(int b) throws IOException {
            try (var _ = ContextScope.enter(owner)) {
                stream.write(b);
            }
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            try (var _ = ContextScope.enter(owner)) {
                stream.write(bytes, offset, length);
            }
        }

        @Override
        public void flush() throws IOException {
            try (var _ = ContextScope.enter(owner)) {
                stream.flush();
            }
        }

        @Override
        public void close() throws IOException {
            try (var _ = ContextScope.enter(owner)) {
                stream.close();
            }
        }
    }
}
