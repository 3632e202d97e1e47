package io.quorate.engine.server.plugin;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.toolkit.ForwardingRaftLog;
import io.quorate.spi.toolkit.ForwardingStateStore;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Translates what a decorated store throws into a {@link StorageException} that names its plugins.
 * The engine confines that exception to the request if the call was a client's read. Any other
 * exception could escape into a thread that serves all clients, such as the watch dispatcher.
 */
final class DecoratorFailures {
    private final String pluginName;

    DecoratorFailures(String pluginName) {
        this.pluginName = pluginName;
    }

    /** Returns a log that translates the failures of appends. */
    RaftLog translate(RaftLog log) {
        return new ForwardingRaftLog(log) {
            @Override
            public CompletableFuture<Void> append(
                    List<LogEntry> entries, @Nullable HardState hardState) {
                try {
                    return log.append(entries, hardState);
                } catch (IllegalArgumentException e) {
                    throw e; // reports a gap, from which the caller may recover
                } catch (RuntimeException | Error e) {
                    throw failure("append to the Raft log", e);
                }
            }
        };
    }

    /** Returns a state store that translates the failures of commits and reads. */
    StateStore translate(StateStore state) {
        return new ForwardingStateStore(state) {
            @Override
            public CompletableFuture<Void> commit(
                    WriteBatch batch, LogPosition position, Durability durability) {
                try {
                    return state.commit(batch, position, durability);
                } catch (RuntimeException | Error e) {
                    throw failure("write to the state store", e);
                }
            }

            @Override
            public ReadView view() {
                return new TranslatingView(read(state::view));
            }
        };
    }

    private <T> T read(Supplier<T> call) {
        try {
            return call.get();
        } catch (RuntimeException | Error e) {
            throw readFailure(e);
        }
    }

    private void release(Runnable close) {
        try {
            close.run();
        } catch (RuntimeException | Error e) {
            throw readFailure(e);
        }
    }

    private StorageException readFailure(Throwable thrown) {
        return failure("read the state store", thrown);
    }

    private StorageException failure(String operation, Throwable thrown) {
        String prefix = "storage plugin \"%s\" cannot %s: ".formatted(pluginName, operation);
        return switch (thrown) {
            case StorageException.CorruptionException e ->
                    new StorageException.CorruptionException(prefix + e.getMessage(), e);
            case StorageException.FatalException e ->
                    new StorageException.FatalException(prefix + e.getMessage(), e);
            // A full disk or a closed store is not the plugin's fault.
            case StorageException e -> e;
            default -> new StorageException.FatalException(prefix + thrown, thrown);
        };
    }

    private final class TranslatingView implements ReadView {
        private final ReadView view;

        TranslatingView(ReadView view) {
            this.view = view;
        }

        @Override
        public LogPosition applied() {
            return read(view::applied);
        }

        @Override
        public byte @Nullable [] get(Keyspace keyspace, byte[] key) {
            try {
                return view.get(keyspace, key);
            } catch (RuntimeException | Error e) {
                throw readFailure(e);
            }
        }

        @Override
        public Cursor cursor(
                Keyspace keyspace,
                byte @Nullable [] from,
                byte @Nullable [] toExclusive,
                boolean descending) {
            return new TranslatingCursor(
                    read(() -> view.cursor(keyspace, from, toExclusive, descending)));
        }

        @Override
        public void close() {
            release(view::close);
        }
    }

    private final class TranslatingCursor implements Cursor {
        private final Cursor cursor;

        TranslatingCursor(Cursor cursor) {
            this.cursor = cursor;
        }

        @Override
        public boolean next() {
            return read(cursor::next);
        }

        @Override
        public byte[] key() {
            return read(cursor::key);
        }

        @Override
        public byte[] value() {
            return read(cursor::value);
        }

        @Override
        public int readValuePrefixAndSuffix(byte[] prefix, byte[] suffix) {
            return read(() -> cursor.readValuePrefixAndSuffix(prefix, suffix));
        }

        @Override
        public void close() {
            release(cursor::close);
        }
    }
}
