package io.quorate.engine.server.offline;

import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.node.apply.LogReplayer;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.schema.KeyRecords;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.v2store.V2Node;
import io.quorate.engine.v2store.V2Path;
import io.quorate.engine.v2store.V2Result;
import io.quorate.engine.v2store.V2Store;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;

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
 * Makes keys of the v3 API of those of the v2 API, in the data directory of a member that is not
 * running (CT-61). Those of the v2 API stay. All of it shows at once or, after a failure, nothing.
 *
 * <p>A key {@code /a/b} keeps its slash, and its indexes become revisions: as they are while there
 * are no keys of the v3 API, else behind the last revision. Then another run adds only what has
 * changed meanwhile. Lives are not kept.
 *
 * <p>The outcome depends on the state alone. So it may be run on each member of a cluster, if all
 * have stopped at the same entry of the log.
 */
public final class KeyMigration {
    private final Request request;
    private final List<KeyValue> collected = new ArrayList<>();

    private KeyMigration(Request request) {
        this.request = request;
    }

    /**
     * What to migrate.
     *
     * @param dataDir of the member
     * @param walDir directory of its log when that has a disk of its own
     * @param includeTtlKeys whether keys with a limited life are taken too, to stay for good
     * @param transformer program that makes the keys of the v3 API, see {@link KeyTransformer};
     *     empty to take keys and values as they are
     * @param storage settings of the plugins that wrote the data, and where further plugins are
     */
    public record Request(
            Path dataDir,
            Optional<Path> walDir,
            boolean includeTtlKeys,
            Optional<Path> transformer,
            ServerConfig.Storage storage) {}

    /**
     * Migrates.
     *
     * @return how many keys were put
     * @throws ConfigException for a directory that is no member's, or one that must be started
     *     before; nothing was changed
     * @throws StorageException.LockedException while the member runs
     * @throws StorageException for damage, or a full disk
     * @throws IOException when the transformer fails; nothing was changed
     */
    public static int run(Request request) throws IOException {
        try (var stores = new OfflineStores(request.storage);
                var member = StoppedMember.open(stores, request.dataDir, request.walDir)) {
            return new KeyMigration(request).run(member);
        }
    }

    private int run(StoppedMember member) throws IOException {
        List<KeyValue> puts;
        try (StateMachine state = StateMachine.open(member.state())) {
            replayLog(member, state);
            collect(state.v2Store());
            collected.sort(Comparator.comparingLong(KeyValue::modRevision));
            puts = puts(state);
        }
        if (!puts.isEmpty()) write(member.state(), puts);
        return puts.size();
    }

    /** Brings the state of a member that was killed to the end of its log, if that is known. */
    private void replayLog(StoppedMember member, StateMachine state) {
        long unapplied = member.log().lastIndex() - state.applied().index();
        if (unapplied <= 0) return;
        if (LogReplayer.finalMembers(member.log(), state).size() > 1) {
            throw new ConfigException(
                    ("the log of %s has %d entries that its state has not, and only the other"
                                    + " members know whether they count; start all members, stop them, and"
                                    + " migrate then")
                            .formatted(request.dataDir, unapplied));
        }
        LogReplayer.replay(member.log(), state, command -> true);
    }

    // ---- reading

    private void collect(V2Store tree) throws IOException {
        List<PathNode> nodes = nodes(tree);
        if (request.transformer.isEmpty()) {
            nodes.forEach(this::convert);
            return;
        }
        try (var transformer = new KeyTransformer(request.transformer.get(), collected::add)) {
            for (PathNode node : nodes) transformer.send(node.path, node.node);
            transformer.finish();
        }
    }

    /** A node and its path. */
    private record PathNode(String path, V2Node node) {}

    /** Those to take, each before what is below it, however deep they are. */
    private List<PathNode> nodes(V2Store tree) {
        List<PathNode> nodes = new ArrayList<>();
        Deque<PathNode> pending = new ArrayDeque<>();
        pending.push(
                new PathNode(
                        V2Store.KEYS_ROOT, ((V2Result.Found) tree.get(V2Store.KEYS_ROOT)).node()));
        while (!pending.isEmpty()) {
            PathNode next = pending.pop();
            // What is in a directory ends with it.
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

    private void convert(PathNode node) {
        if (!(node.node instanceof V2Node.File file)) return;
        byte[] key =
                node.path.substring(V2Store.KEYS_ROOT.length()).getBytes(StandardCharsets.UTF_8);
        byte[] value = file.value().getBytes(StandardCharsets.UTF_8);
        collected.add(new KeyValue(key, file.createdIndex(), file.modifiedIndex(), 1, value, 0));
    }

    // ---- writing

    /** What changes the keys that are there, with its revisions and versions. */
    private List<KeyValue> puts(StateMachine state) {
        long baseRevision = state.revision() == 1 ? 0 : state.revision();
        Map<ByteBuffer, KeyValue> latest = new HashMap<>();
        List<KeyValue> puts = new ArrayList<>();
        for (KeyValue keyValue : collected) {
            if (keyValue.key().length == 0
                    || keyValue.createRevision() < 1
                    || keyValue.modRevision() < 2) {
                throw new ConfigException(
                        "the transformer made a key \"%s\" of revision %d; give it the indexes of its node"
                                .formatted(
                                        new String(keyValue.key(), StandardCharsets.UTF_8),
                                        keyValue.modRevision()));
            }
            ByteBuffer key = ByteBuffer.wrap(keyValue.key());
            KeyValue old = latest.getOrDefault(key, current(state, keyValue.key()));
            if (old != null && Arrays.equals(old.value(), keyValue.value())) continue;
            long revision = baseRevision + keyValue.modRevision();
            KeyValue put =
                    new KeyValue(
                            keyValue.key(),
                            old == null
                                    ? Math.min(baseRevision + keyValue.createRevision(), revision)
                                    : old.createRevision(),
                            revision,
                            old == null ? 1 : old.version() + 1,
                            keyValue.value(),
                            0);
            latest.put(key, put);
            puts.add(put);
        }
        return puts;
    }

    private static KeyValue current(StateMachine state, byte[] key) {
        List<KeyValue> existing = state.range(RangeQuery.single(key)).kvs();
        return existing.isEmpty() ? null : existing.getFirst();
    }

    /** Puts the state anew, with further rows behind those of the keys, whose order is theirs. */
    private static void write(StateStore state, List<KeyValue> puts) {
        try (ReadView view = state.view();
                SnapshotInstaller installer = state.beginInstall(view.applied())) {
            for (Keyspace keyspace : Keyspaces.ALL) {
                try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
                    while (cursor.next()) installer.put(keyspace, cursor.key(), cursor.value());
                }
                if (keyspace.equals(Keyspaces.KEY)) put(puts, installer);
            }
            installer.commit();
        }
    }

    private static void put(List<KeyValue> puts, SnapshotInstaller installer) {
        long revision = 0;
        long sub = 0;
        for (KeyValue keyValue : puts) {
            sub = keyValue.modRevision() == revision ? sub + 1 : 0;
            revision = keyValue.modRevision();
            installer.put(
                    Keyspaces.KEY,
                    KeyRecords.revisionKey(revision, sub),
                    KeyRecords.encode(keyValue));
        }
    }
}
