package io.quorate.engine.server.offline;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.node.apply.LogReplayer;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.schema.KeyRecords;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.PartialRevision;
import io.quorate.engine.v2store.V2Node;
import io.quorate.engine.v2store.V2Path;
import io.quorate.engine.v2store.V2Result;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreReader;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Copies v2 keys to the v3 key space in the data directory of a stopped member. The v2 keys are
 * kept. The migration is atomic.
 *
 * <p>A key such as {@code /a/b} keeps its leading slash, and its v2 indexes become revisions:
 * unchanged if there are no v3 keys yet, otherwise offset by the current revision. A repeated run
 * adds only what has changed. TTLs are not preserved.
 *
 * <p>The result depends only on the state store, so the migration can be run on each member of a
 * cluster, provided that all stopped at the same log index.
 */
public final class KeyMigration {
    private final Request request;
    private final List<KeyValue> convertedKeys = new ArrayList<>();

    private KeyMigration(Request request) {
        this.request = request;
    }

    /**
     * The migration parameters.
     *
     * @param dataDir the member's data directory
     * @param walDir its WAL directory, if separate
     * @param includeTtlKeys whether to also migrate keys with a TTL, which become permanent
     * @param transformer a program that produces the v3 keys (see {@link KeyTransformer}); empty to
     *     copy keys and values unchanged
     * @param storage the plugin directory and the settings of the plugins that wrote the data
     */
    public record Request(
            Path dataDir,
            Optional<Path> walDir,
            boolean includeTtlKeys,
            Optional<Path> transformer,
            ServerConfig.Storage storage) {}

    /**
     * Runs the migration.
     *
     * @return the number of keys written
     * @throws ConfigException if the directory is not a member's data directory, or if the member
     *     must be started first; nothing has been modified
     * @throws StorageException.LockedException if the member is running
     * @throws StorageException if the data is corrupt or the disk is full
     * @throws IOException if the transformer fails; nothing has been modified
     */
    public static int run(Request request) throws IOException {
        try (var stores = new OfflineStores(request.storage);
                var member = StoppedMember.open(stores, request.dataDir, request.walDir)) {
            return new KeyMigration(request).run(member);
        }
    }

    private int run(StoppedMember member) throws IOException {
        List<KeyValue> puts;
        try (StateWriter state = StateWriter.open(member.state())) {
            replayLog(member, state);
            collectKeys(state.v2Store());
            convertedKeys.sort(Comparator.comparingLong(KeyValue::modRevision));
            puts = computePuts(state);
        }
        if (!puts.isEmpty()) rewriteState(member.state(), puts);
        return puts.size();
    }

    /**
     * Applies the remaining log entries of a member that was killed. Fails in a multi-member
     * cluster, where they may be uncommitted.
     */
    private void replayLog(StoppedMember member, StateWriter state) {
        long unappliedCount = member.log().lastIndex() - state.applied().index();
        if (unappliedCount <= 0) return;
        if (LogReplayer.membersAfterReplay(member.log(), state).size() > 1) {
            throw new ConfigException(
                    ("the log of %s has %d unapplied entries, and only the other members know"
                                    + " whether they are committed; start all members, stop them gracefully,"
                                    + " and then migrate")
                            .formatted(request.dataDir, unappliedCount));
        }
        LogReplayer.replay(member.log(), state, command -> true);
    }

    // ---- reading

    private void collectKeys(V2StoreReader v2Store) throws IOException {
        List<PathNode> nodes = nodesToMigrate(v2Store);
        if (request.transformer.isEmpty()) {
            nodes.forEach(this::convertNode);
            return;
        }
        try (var transformer = new KeyTransformer(request.transformer.get(), convertedKeys::add)) {
            for (PathNode node : nodes) transformer.send(node.path, node.node);
            transformer.finish();
        }
    }

    /** A v2 node and its path. */
    private record PathNode(String path, V2Node node) {}

    /**
     * Returns the nodes to migrate in pre-order. Iterative, so that the depth is not limited by the
     * stack.
     */
    private List<PathNode> nodesToMigrate(V2StoreReader v2Store) {
        List<PathNode> nodes = new ArrayList<>();
        Deque<PathNode> pending = new ArrayDeque<>();
        pending.push(
                new PathNode(
                        V2Store.KEYS_ROOT,
                        ((V2Result.Found) v2Store.get(V2Store.KEYS_ROOT)).node()));
        while (!pending.isEmpty()) {
            PathNode next = pending.pop();
            // The contents of a directory expire with it.
            if (next.node.expires() != 0 && !request.includeTtlKeys) continue;
            nodes.add(next);
            if (next.node instanceof V2Node.Directory directory) {
                directory
                        .children()
                        .forEach((name, child) ->
                                pending.push(new PathNode(V2Path.child(next.path, name), child)));
            }
        }
        nodes.removeFirst();
        return nodes;
    }

    private void convertNode(PathNode node) {
        if (!(node.node instanceof V2Node.File file)) return;
        byte[] key =
                node.path.substring(V2Store.KEYS_ROOT.length()).getBytes(StandardCharsets.UTF_8);
        byte[] value = file.value().getBytes(StandardCharsets.UTF_8);
        convertedKeys.add(
                new KeyValue(key, file.createdIndex(), file.modifiedIndex(), 1, value, 0));
    }

    // ---- writing

    /**
     * Returns the puts for the keys that are new or have a different value, with their revisions
     * and versions.
     */
    private List<KeyValue> computePuts(StateWriter state) {
        long baseRevision = state.revision() == 1 ? 0 : state.revision();
        Map<ByteBuffer, KeyValue> latestByKey = new HashMap<>();
        List<KeyValue> puts = new ArrayList<>();
        for (KeyValue keyValue : convertedKeys) {
            if (keyValue.key().length == 0
                    || keyValue.createRevision() < 1
                    || keyValue.modRevision() < 2) {
                throw new ConfigException(
                        "the transformer returned the key \"%s\" with revision %d; keys must be non-empty and use the indexes of their v2 node as revisions"
                                .formatted(
                                        new String(keyValue.key(), StandardCharsets.UTF_8),
                                        keyValue.modRevision()));
            }
            ByteBuffer key = ByteBuffer.wrap(keyValue.key());
            KeyValue previous =
                    latestByKey.getOrDefault(key, currentKeyValue(state, keyValue.key()));
            if (previous != null && Arrays.equals(previous.value(), keyValue.value())) continue;
            long revision = baseRevision + keyValue.modRevision();
            KeyValue put =
                    new KeyValue(
                            keyValue.key(),
                            previous == null
                                    ? Math.min(baseRevision + keyValue.createRevision(), revision)
                                    : previous.createRevision(),
                            revision,
                            previous == null ? 1 : previous.version() + 1,
                            keyValue.value(),
                            0);
            latestByKey.put(key, put);
            puts.add(put);
        }
        return puts;
    }

    private static @Nullable KeyValue currentKeyValue(StateWriter state, byte[] key) {
        List<KeyValue> existing = state.kv().range(RangeQuery.single(key)).kvs();
        return existing.isEmpty() ? null : existing.getFirst();
    }

    /**
     * Rewrites the state store, appending the new records after the existing ones in the key
     * bucket, which is ordered by revision.
     */
    private static void rewriteState(StateStore state, List<KeyValue> puts) {
        try (ReadView view = PartialRevision.hide(state.view());
                SnapshotInstaller installer = state.beginInstall(view.applied())) {
            for (Keyspace keyspace : Keyspaces.ALL) {
                try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
                    while (cursor.next()) installer.put(keyspace, cursor.key(), cursor.value());
                }
                if (keyspace.equals(Keyspaces.KEY)) installKeys(puts, installer);
            }
            installer.commit();
        }
    }

    private static void installKeys(List<KeyValue> puts, SnapshotInstaller installer) {
        long revision = 0;
        long subRevision = 0;
        for (KeyValue keyValue : puts) {
            subRevision = keyValue.modRevision() == revision ? subRevision + 1 : 0;
            revision = keyValue.modRevision();
            installer.put(
                    Keyspaces.KEY,
                    KeyRecords.revisionKey(revision, subRevision),
                    KeyRecords.encode(keyValue));
        }
    }
}
