package io.quorate.etcdutl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.Sha256;
import io.quorate.engine.backup.format.LogPoint;
import io.quorate.engine.formats.bbolt.BoltWriter;
import io.quorate.engine.formats.bbolt.SnapshotExporter;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.snapshot.SnapshotStreamCodec;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.storage.Stores;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.v2store.V2Command;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;

/** A log with all kinds of writes, and the state that a member had after each of its entries. */
final class RecordedLog {
    static final int LAST_INDEX = 40;
    static final String VALUE_PREFIX = "confidential-";
    private static final Instant START = Instant.parse("2026-01-31T09:00:00Z");

    /**
     * The state after an entry.
     *
     * @param stream what the uploader sends as a snapshot
     * @param file what {@code etcdctl snapshot save} writes
     */
    record State(LogEntry entry, long revision, byte[] stream, byte[] file) {}

    private final List<State> states = new ArrayList<>();

    /**
     * Applies the log.
     *
     * @param forkIndex the first entry that differs from that of a log with a higher value
     */
    RecordedLog(Path directory, int forkIndex) throws IOException {
        try (var background = Executors.newCachedThreadPool();
                StateStore store =
                        PluginRegistry.load(Optional.empty())
                                .findStoragePlugin("file", Part.STATE)
                                .openState(
                                        new Stores.Env(
                                                Files.createDirectories(directory),
                                                new Settings("file", Map.of()),
                                                64 << 20,
                                                0,
                                                background,
                                                (timing, nanos) -> {},
                                                failure -> {},
                                                false));
                StateWriter state = StateWriter.open(store)) {
            for (int index = 1; index <= LAST_INDEX; index++) {
                long requestId = index < forkIndex ? index : 1000 + index;
                apply(index, requestId, command(index, requestId, state.revision()), state);
            }
        }
    }

    private static Command command(int index, long requestId, long revision) {
        byte[] value = (VALUE_PREFIX + requestId).getBytes(UTF_8);
        byte[] key = ("key" + index % 7).getBytes(UTF_8);
        return switch (index % 13) {
            case 1 -> new Command.LeaseGrant(index, 3600);
            case 2 -> new Command.Put(key, value, index - 1);
            case 3 -> new AuthCommand.UserAdd("user" + index, "", true);
            case 4 ->
                    new Command.V2Write(new V2Command.Set("/v2-" + index, "v", false, 0, false, 1));
            case 7 -> new Command.Compact(revision - 1, false);
            case 9 -> new Command.DeleteRange("key0".getBytes(UTF_8), "key3".getBytes(UTF_8));
            // Rejected, because the lease does not exist.
            case 10 -> new Command.Put(key, value, 999);
            case 12 -> new Command.LeaseRevoke(index - 11);
            default -> new Command.Put(key, value, 0);
        };
    }

    private void apply(int index, long requestId, Command command, StateWriter state)
            throws IOException {
        try {
            state.apply(command, new LogPosition(index, 1));
        } catch (EtcdException rejected) {
            // The entry is in the log nevertheless.
        }
        state.commit(StateStore.Durability.LAZY).join();
        // A member takes snapshots while a compaction is unfinished.
        var stream = new ByteArrayOutputStream();
        try (ReadView view = state.storage().view()) {
            SnapshotStreamCodec.write(view, stream);
        }
        while (state.kv().isCompactionPending()) {
            state.compactStep(100);
            state.commit(StateStore.Durability.LAZY).join();
        }
        var file = new ByteArrayOutputStream();
        try (ReadView view = state.storage().view()) {
            BoltWriter.plan(new SnapshotExporter(view)).writeTo(file);
        }
        file.write(Sha256.newDigest().digest(file.toByteArray()));
        var entry =
                new LogEntry(
                        index, 1, 0, CommandCodec.encode(requestId, command, Caller.ANONYMOUS));
        states.add(new State(entry, state.revision(), stream.toByteArray(), file.toByteArray()));
    }

    State at(int index) {
        return states.get(index - 1);
    }

    LogPoint point(int index) {
        return new LogPoint(index, LogPoint.digest(at(index).entry()));
    }

    /** Returns when an entry was applied. */
    static Instant time(int index) {
        return START.plusSeconds(index);
    }

    /** Returns the index of the last entry after which the store had a revision. */
    int lastIndexOf(long revision) {
        int index = LAST_INDEX;
        while (at(index).revision() > revision) index--;
        return index;
    }
}
