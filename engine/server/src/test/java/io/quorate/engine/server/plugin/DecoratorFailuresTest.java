package io.quorate.engine.server.plugin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.watch.WatchMessage;
import io.quorate.engine.state.watch.WatchQuery;
import io.quorate.engine.state.watch.WatchStream;
import io.quorate.spi.storage.DecoratedStorageProvider;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.RaftLogDecorator;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StateStoreDecorator;
import io.quorate.spi.storage.StorageDecorator;
import io.quorate.spi.storage.StorageDecoratorEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

class DecoratorFailuresTest {
    private static final StorageProvider MEMORY =
            PluginRegistry.load(Optional.empty())
                    .findStoragePlugin("memory", StorageProvider.Part.STATE)
                    .provider();
    private static final byte[] KEY = {1};
    private static final Runnable NO_FAULT = () -> {};
    private static final Runnable BUG =
            () -> {
                throw new IllegalStateException("bug");
            };
    private static final Runnable MISSING_CLASS =
            () -> {
                throw new NoClassDefFoundError("com/acme/Codec");
            };

    private final StoragePlugin plugin =
            new StoragePlugin(
                    new DecoratedStorageProvider("acme", new FaultyDecorator(), MEMORY, _ -> false),
                    "1.0",
                    "acme.jar");
    private Runnable fault = NO_FAULT;
    @TempDir Path directory;

    @Test
    void failedReadNamesThePluginAndAffectsNoOtherRequest() {
        try (StateStore store = plugin.openState(TestStorageEnv.forDirectory(directory))) {
            try (StateWriter state = StateWriter.open(store)) {
                put(state);
            }
            // A new state machine has nothing cached.
            try (StateWriter state = StateWriter.open(store)) {
                for (Runnable readFault : List.of(BUG, MISSING_CLASS)) {
                    fault = readFault;
                    assertNamesPlugin(() -> state.kv().range(RangeQuery.single(KEY)));
                    assertNamesPlugin(() -> state.kv().hashKv(0));
                    assertNamesPlugin(() -> firstWatchResult(state));
                }
                fault = NO_FAULT;
                assertEquals(1, state.kv().range(RangeQuery.single(KEY)).kvs().size());
                put(state);
                assertInstanceOf(WatchMessage.Events.class, firstWatchResult(state));
            }
        }
    }

    @Test
    void failedWriteNamesThePluginUnlessTheDiskIsFull() {
        var noSpace = new StorageException.NoSpaceException("full", null);
        try (StateStore store = plugin.openState(TestStorageEnv.forDirectory(directory));
                RaftLog log = plugin.openLog(TestStorageEnv.forDirectory(directory))) {
            for (Executable write :
                    List.<Executable>of(
                            () -> log.append(List.of(), HardState.EMPTY).join(),
                            () ->
                                    store.commit(new WriteBatch(), store.applied(), Durability.SYNC)
                                            .join())) {
                fault = BUG;
                assertNamesPlugin(write);
                fault =
                        () -> {
                            throw noSpace;
                        };
                assertSame(noSpace, assertThrows(StorageException.class, write));
            }
        }
    }

    private static void assertNamesPlugin(Executable call) {
        String message = assertThrows(StorageException.class, call).getMessage();
        assertTrue(message.startsWith("storage plugin \"acme+memory\" cannot "), message);
    }

    private static void put(StateWriter state) {
        var position = new LogPosition(state.applied().index() + 1, 1);
        state.apply(new Command.Put(KEY, KEY, 0), position);
        state.commit(Durability.SYNC).join();
    }

    private static WatchMessage firstWatchResult(StateWriter state) {
        try (WatchStream stream = state.watches().open(() -> {})) {
            stream.create(0, WatchQuery.key(KEY, 1));
            WatchMessage message = stream.next();
            return message instanceof WatchMessage.Created ? stream.next() : message;
        }
    }

    private final class FaultyDecorator implements StorageDecorator {
        @Override
        public RaftLogDecorator decorateLog(RaftLog log, StorageDecoratorEnv env) {
            return new RaftLogDecorator(log) {
                @Override
                public CompletableFuture<Void> append(List<LogEntry> entries, HardState hardState) {
                    fault.run();
                    return log.append(entries, hardState);
                }

                @Override
                public List<LogEntry> read(long from, long toExclusive, long maxBytes) {
                    return log.read(from, toExclusive, maxBytes);
                }
            };
        }

        @Override
        public StateStoreDecorator decorateState(StateStore state, StorageDecoratorEnv env) {
            return new StateStoreDecorator(state) {
                @Override
                public CompletableFuture<Void> commit(
                        WriteBatch batch, LogPosition position, Durability durability) {
                    fault.run();
                    return state.commit(batch, position, durability);
                }

                @Override
                public ReadView view() {
                    fault.run();
                    return state.view();
                }

                @Override
                public SnapshotInstaller beginInstall(LogPosition position) {
                    return state.beginInstall(position);
                }
            };
        }
    }
}
