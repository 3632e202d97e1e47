package io.quorate.engine.server.offline;

import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.StagedDataDirectory;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/**
 * Copies the storage of a member that is not running into another data directory, held by other
 * plugins. The old directory keeps its content. When all is durable the copy is opened anew and
 * read back; both sides must have the same digest of every row and entry. Only then does it appear,
 * atomically; until then no member starts on the new directory.
 */
public final class StorageMigration {
    /** Payload of the log that is in the heap at a time. */
    private static final long CHUNK_BYTES = 8 << 20;

    private static final int KEYSPACE_COUNT = 256;

    private final Request request;
    private final OfflineStores stores;

    private StorageMigration(Request request, OfflineStores stores) {
        this.request = request;
        this.stores = stores;
    }

    /**
     * What to copy where.
     *
     * @param from data directory of the member; the plugins that wrote it are found by its stamps
     * @param fromWalDir directory of its log when that has a disk of its own
     * @param into data directory to be made, empty or not there yet
     * @param to plugins of the new directory, and the settings of all plugins
     */
    public record Request(
            Path from, Optional<Path> fromWalDir, Path into, ServerConfig.Storage to) {}

    /**
     * What was copied.
     *
     * @param records of the state
     * @param entries of the log
     * @param stateDigest SHA-256 of the position and all rows, in hexadecimal digits
     * @param logDigest SHA-256 of identity, hard state, base and all entries
     */
    public record Result(long records, long entries, String stateDigest, String logDigest) {}

    /** A digest and over how many things it goes. */
    private record Digest(long count, String hex) {}

    /**
     * Copies, and reads the copy back.
     *
     * @throws ConfigException for directories or plugins that do not fit; nothing was written
     * @throws StorageException.LockedException when a member still runs
     * @throws StorageException for data that is damaged, a full disk, or a copy that differs
     */
    public static Result run(Request request) throws IOException {
        try (var stores = new OfflineStores(request.to)) {
            return new StorageMigration(request, stores).run();
        }
    }

    private Result run() throws IOException {
        Path fromLog = request.fromWalDir.orElseGet(() -> ServerConfig.logDir(request.from));
        Path fromState = ServerConfig.stateDir(request.from);
        DataDirectory.requireQuorateFormat(request.from);
        StoragePlugin oldLog = stores.pluginOf(fromLog, Part.LOG);
        StoragePlugin oldState = stores.pluginOf(fromState, Part.STATE);
        StoragePlugin newLog = stores.durablePlugin(request.to.log(), Part.LOG);
        StoragePlugin newState = stores.durablePlugin(request.to.state(), Part.STATE);
        // Both halves of the old member stay locked until the end, so that it cannot start.
        try (var target = StagedDataDirectory.claim(request.into, Optional.empty());
                RaftLog log = stores.openLog(oldLog, fromLog);
                StateStore state = stores.openState(oldState, fromState)) {
            DataDirectory staged = target.begin();
            Path toLog = staged.log();
            Path toState = staged.state();
            Digest logDigest;
            Digest stateDigest;
            try (RaftLog copy = stores.openLog(newLog, toLog)) {
                logDigest = copyLog(log, copy);
            }
            try (StateStore copy = stores.openState(newState, toState)) {
                stateDigest = copyState(state, copy);
            }
            try (RaftLog copy = stores.openLog(newLog, toLog)) {
                requireSame("log", logDigest, digest(copy));
            }
            try (StateStore copy = stores.openState(newState, toState)) {
                copy.verify();
                requireSame("state", stateDigest, digest(copy));
            }
            target.commit();
            return new Result(stateDigest.count, logDigest.count, stateDigest.hex, logDigest.hex);
        }
    }

    private static void requireSame(String part, Digest written, Digest actual) {
        if (written.equals(actual)) return;
        throw new StorageException.CorruptionException(
                "the copy of the %s has %d items of digest %s, and should have %d of digest %s; check the disk, and copy again"
                        .formatted(part, actual.count, actual.hex, written.count, written.hex),
                null);
    }

    // ---- the log ----

    private static Digest copyLog(RaftLog from, RaftLog to) {
        if (from.identity() != null) to.initialize(from.identity());
        if (from.baseIndex() > 0) to.reset(from.baseIndex(), from.baseTerm());
        Hasher digest = header(from);
        long next = from.baseIndex() + 1;
        while (next <= from.lastIndex()) {
            List<LogEntry> chunk = from.read(next, from.lastIndex() + 1, CHUNK_BYTES);
            for (LogEntry entry : chunk) add(digest, entry);
            await(to.append(chunk, null));
            next += chunk.size();
        }
        await(to.append(List.of(), from.hardState()));
        return new Digest(from.lastIndex() - from.baseIndex(), digest.hex());
    }

    private static void await(java.util.concurrent.CompletableFuture<Void> future) {
        try {
            future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof StorageException cause ? cause : e;
        }
    }

    private static Digest digest(RaftLog log) {
        Hasher digest = header(log);
        long next = log.baseIndex() + 1;
        while (next <= log.lastIndex()) {
            List<LogEntry> chunk = log.read(next, log.lastIndex() + 1, CHUNK_BYTES);
            for (LogEntry entry : chunk) add(digest, entry);
            next += chunk.size();
        }
        return new Digest(log.lastIndex() - log.baseIndex(), digest.hex());
    }

    private static Hasher header(RaftLog log) {
        Hasher digest = new Hasher();
        if (log.identity() != null) {
            digest.add(log.identity().clusterId(), log.identity().memberId());
        }
        HardState state = log.hardState();
        digest.add(state.term(), state.vote(), state.commit());
        digest.add(log.baseIndex(), log.baseTerm());
        return digest;
    }

    private static void add(Hasher digest, LogEntry entry) {
        digest.add(entry.index(), entry.term(), entry.type());
        digest.add(entry.data());
    }

    // ---- the state ----

    private static Digest copyState(StateStore from, StateStore to) {
        try (ReadView view = from.view();
                SnapshotInstaller installer = to.beginInstall(view.applied())) {
            Digest digest = scanRecords(view, installer::put);
            installer.commit();
            return digest;
        }
    }

    private static Digest digest(StateStore store) {
        try (ReadView view = store.view()) {
            return scanRecords(view, (keyspace, key, value) -> {});
        }
    }

    private interface RecordConsumer {
        void accept(Keyspace keyspace, byte[] key, byte[] value);
    }

    private static Digest scanRecords(ReadView view, RecordConsumer consumer) {
        Hasher digest = new Hasher();
        LogPosition applied = view.applied();
        digest.add(applied.index(), applied.term());
        long count = 0;
        for (int id = 0; id < KEYSPACE_COUNT; id++) {
            Keyspace keyspace = new Keyspace(id, "keyspace " + id);
            try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
                while (cursor.next()) {
                    digest.add(id);
                    digest.add(cursor.key());
                    digest.add(cursor.value());
                    consumer.accept(keyspace, cursor.key(), cursor.value());
                    count++;
                }
            }
        }
        return new Digest(count, digest.hex());
    }

    /** SHA-256 over numbers and over arrays with their lengths. */
    private static final class Hasher {
        private final MessageDigest digest;
        private final ByteBuffer number = ByteBuffer.allocate(8);

        Hasher() {
            try {
                digest = MessageDigest.getInstance("SHA-256");
            } catch (NoSuchAlgorithmException e) {
                throw new AssertionError("every JDK has SHA-256", e);
            }
        }

        void add(long... numbers) {
            for (long value : numbers) digest.update(number.putLong(0, value).array());
        }

        void add(byte[] bytes) {
            add(bytes.length);
            digest.update(bytes);
        }

        String hex() {
            return HexFormat.of().formatHex(digest.digest());
        }
    }
}
