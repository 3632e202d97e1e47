package io.quorate.engine.server.offline;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.Sha256;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.engine.server.storage.StagedDataDirectory;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.IoThread;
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
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Copies the storage of a stopped member to a new data directory that uses other plugins. The
 * source is not modified.
 *
 * <p>Once the copy is durable, it is reopened and read back, and the digests of all records and log
 * entries must match those of the source. Only then is the copy published, atomically; until then,
 * no member can start on the new directory.
 */
public final class StorageMigration {
    private static final int KEYSPACE_COUNT = 256;

    private StorageMigration() {}

    /**
     * The migration parameters.
     *
     * @param from the member's data directory, whose format markers identify its plugins
     * @param fromWalDir its WAL directory, if separate
     * @param into the data directory to create; must be empty or absent
     * @param to the plugins for the new directory, and the settings of all plugins
     */
    public record Request(
            Path from, Optional<Path> fromWalDir, Path into, ServerConfig.Storage to) {}

    /**
     * A summary of the migration.
     *
     * @param records the number of state records copied
     * @param entries the number of log entries copied
     * @param stateDigest the hexadecimal SHA-256 of the applied position and all records
     * @param logDigest the hexadecimal SHA-256 of the identity, hard state, base and all entries
     */
    public record Result(long records, long entries, String stateDigest, String logDigest) {}

    /** A digest and the number of items that it covers. */
    record Digest(long count, String hex) {}

    /**
     * Copies the storage and verifies the copy.
     *
     * @throws ConfigException if a directory or plugin is unsuitable; nothing has been written
     * @throws StorageException.LockedException if the member is running
     * @throws StorageException if the data is corrupt, the disk is full or the copy differs
     */
    public static Result run(Request request) throws IOException {
        try (var stores = new OfflineStores(request.to)) {
            return run(request, stores);
        }
    }

    private static Result run(Request request, OfflineStores stores) throws IOException {
        StoragePlugin logPlugin = stores.requireDurablePlugin(Part.LOG);
        StoragePlugin statePlugin = stores.requireDurablePlugin(Part.STATE);
        stores.rejectUnselectedDecorator();
        // The source stays locked until the end, so that the old member cannot start.
        try (var target = StagedDataDirectory.acquire(request.into, Optional.empty());
                var source = StoppedMember.open(stores, request.from, request.fromWalDir)) {
            DataDirectory staged = target.begin();
            Digest log =
                    copyAndVerify(
                            source.log(),
                            () -> stores.openLog(logPlugin, staged.logDir()),
                            _ -> {});
            Digest state =
                    copyAndVerify(
                            source.state(),
                            () -> stores.openState(statePlugin, staged.stateDir()),
                            _ -> {});
            Optional<MemberDescriptor> descriptor = MemberDescriptor.read(source.layout());
            if (descriptor.isPresent()) {
                target.describe(MemberDescriptor.of(request.to, descriptor.get().transport()));
            }
            target.inheritIdentity(source.layout());
            target.commit();
            return new Result(state.count, log.count, state.hex, log.hex);
        }
    }

    /**
     * Copies a log, reopens the copy and compares their digests.
     *
     * @param target opens the copy, which is empty at first
     * @param progress receives the number of entries copied or verified since its last call
     */
    static Digest copyAndVerify(RaftLog source, Supplier<RaftLog> target, LongConsumer progress) {
        Digest digest;
        try (RaftLog copy = target.get()) {
            digest = copyLog(source, copy, progress);
        }
        try (RaftLog copy = target.get()) {
            requireSameDigest(
                    "log", digest, scanEntries(copy, chunk -> progress.accept(chunk.size())));
        }
        return digest;
    }

    /**
     * Copies a state store, reopens the copy and compares their digests.
     *
     * @param target opens the copy, which is empty at first
     * @param progress receives the number of bytes copied or verified since its last call
     */
    static Digest copyAndVerify(
            StateStore source, Supplier<StateStore> target, LongConsumer progress) {
        RecordConsumer counter =
                (keyspace, key, value) -> progress.accept(key.length + value.length);
        Digest digest;
        try (StateStore copy = target.get();
                ReadView view = source.view();
                SnapshotInstaller installer = copy.beginInstall(view.applied())) {
            digest =
                    scanRecords(
                            view,
                            (keyspace, key, value) -> {
                                installer.put(keyspace, key, value);
                                counter.accept(keyspace, key, value);
                            });
            installer.commit();
        }
        try (StateStore copy = target.get();
                ReadView view = copy.view()) {
            copy.verify();
            requireSameDigest("state", digest, scanRecords(view, counter));
        }
        return digest;
    }

    private static void requireSameDigest(String part, Digest expected, Digest actual) {
        if (expected.equals(actual)) return;
        throw new StorageException.CorruptionException(
                "the copy of the %s has %d items with digest %s, expected %d with digest %s; check the disk and run the migration again"
                        .formatted(part, actual.count, actual.hex, expected.count, expected.hex),
                null);
    }

    // ---- log ----

    private static Digest copyLog(RaftLog from, RaftLog to, LongConsumer progress) {
        if (from.identity() != null) to.initialize(from.identity());
        if (from.baseIndex() > 0) to.reset(from.baseIndex(), from.baseTerm());
        Digest digest =
                scanEntries(
                        from,
                        chunk -> {
                            IoThread.await(to.append(chunk, null));
                            progress.accept(chunk.size());
                        });
        IoThread.await(to.append(List.of(), from.hardState()));
        return digest;
    }

    private static Digest scanEntries(RaftLog log, Consumer<List<LogEntry>> consumer) {
        Hasher hasher = hashHeader(log);
        for (List<LogEntry> chunk : new LogChunks(log, log.baseIndex())) {
            for (LogEntry entry : chunk) hashEntry(hasher, entry);
            consumer.accept(chunk);
        }
        return new Digest(log.lastIndex() - log.baseIndex(), hasher.hex());
    }

    private static Hasher hashHeader(RaftLog log) {
        Hasher hasher = new Hasher();
        if (log.identity() != null) {
            hasher.add(log.identity().clusterId(), log.identity().memberId());
        }
        HardState state = log.hardState();
        hasher.add(state.term(), state.vote(), state.commit());
        hasher.add(log.baseIndex(), log.baseTerm());
        return hasher;
    }

    private static void hashEntry(Hasher digest, LogEntry entry) {
        digest.add(entry.index(), entry.term(), entry.type());
        digest.add(entry.data());
    }

    // ---- state ----

    private interface RecordConsumer {
        void accept(Keyspace keyspace, byte[] key, byte[] value);
    }

    private static Digest scanRecords(ReadView view, RecordConsumer consumer) {
        Hasher hasher = new Hasher();
        LogPosition applied = view.applied();
        hasher.add(applied.index(), applied.term());
        long count = 0;
        for (int id = 0; id < KEYSPACE_COUNT; id++) {
            Keyspace keyspace = new Keyspace(id, "keyspace " + id);
            try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
                while (cursor.next()) {
                    hasher.add(id);
                    hasher.add(cursor.key());
                    hasher.add(cursor.value());
                    consumer.accept(keyspace, cursor.key(), cursor.value());
                    count++;
                }
            }
        }
        return new Digest(count, hasher.hex());
    }

    /** Computes a SHA-256 digest over numbers and length-prefixed arrays. */
    private static final class Hasher {
        private final MessageDigest digest = Sha256.newDigest();
        private final ByteBuffer number = ByteBuffer.allocate(8);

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
