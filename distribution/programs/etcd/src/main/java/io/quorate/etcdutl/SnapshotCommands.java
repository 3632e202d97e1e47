package io.quorate.etcdutl;

import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Product;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.formats.bbolt.SnapshotStatus;
import io.quorate.engine.server.RestoredCluster;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.offline.RestoredMember;
import io.quorate.engine.server.offline.SnapshotRestore;

import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The {@code snapshot status} and {@code snapshot restore} commands. */
final class SnapshotCommands {
    private static final String DATA_DIR = "data-dir";
    private static final String WAL_DIR = "wal-dir";
    private static final String INITIAL_CLUSTER = "initial-cluster";
    private static final String INITIAL_CLUSTER_TOKEN = "initial-cluster-token";
    private static final String PEER_URLS = "initial-advertise-peer-urls";
    private static final String NAME = "name";
    private static final String SKIP_HASH_CHECK = "skip-hash-check";
    private static final String MEMORY_MAP_SIZE = "initial-memory-map-size";
    private static final String BUMP_REVISION = "bump-revision";
    private static final String MARK_COMPACTED = "mark-compacted";

    /** Passed by {@code etcdctl snapshot status}. */
    private static final String LEGACY_OUTPUT = "legacy-output";

    /** The flags of a restore that apply only if it creates a data directory. */
    static final List<String> MEMBER_FLAGS =
            List.of(
                    DATA_DIR,
                    WAL_DIR,
                    INITIAL_CLUSTER,
                    INITIAL_CLUSTER_TOKEN,
                    PEER_URLS,
                    NAME,
                    "discovery-plugin",
                    DiscoveryFlags.SETTING.name(),
                    BUMP_REVISION,
                    MARK_COMPACTED);

    private SnapshotCommands() {}

    static Command command(Installation installation) {
        return Command.parent(
                "snapshot <subcommand>",
                "Manages etcd node snapshots",
                "",
                restoreCommand(installation),
                Command.leaf(
                        "status <filename>",
                        "Gets backend snapshot status of a given file",
                        SnapshotCommands::status,
                        Flag.bool(LEGACY_OUTPUT, "Print the status as etcd 3.5 does")
                                .withHidden(true)));
    }

    private static Command restoreCommand(Installation installation) {
        return Command.leaf(
                "restore <filename> --data-dir {output dir} [options]",
                "Restores an etcd member snapshot to an etcd directory",
                invocation -> restore(invocation, installation),
                restoreFlags(installation).toArray(Flag[]::new));
    }

    /** Returns the flags of {@code snapshot restore}. */
    static List<Flag> restoreFlags(Installation installation) {
        return List.of(
                Flag.string(DATA_DIR, "Path to the output data directory"),
                Flag.string(WAL_DIR, "Path to the WAL directory (use --data-dir if none given)"),
                Flag.of(
                        INITIAL_CLUSTER,
                        FlagType.STRING,
                        SnapshotRestore.DEFAULT_CLUSTER,
                        "Initial cluster configuration for restore bootstrap"),
                Flag.of(
                        INITIAL_CLUSTER_TOKEN,
                        FlagType.STRING,
                        "etcd-cluster",
                        "Initial cluster token for the etcd cluster during restore bootstrap"),
                Flag.of(
                        PEER_URLS,
                        FlagType.STRING,
                        SnapshotRestore.DEFAULT_PEER_URL,
                        "List of this member's peer URLs to advertise to the rest of the cluster"),
                Flag.of(NAME, FlagType.STRING, "default", "Human-readable name for this member"),
                Flag.bool(
                        SKIP_HASH_CHECK,
                        "Ignore snapshot integrity hash value (required if copied from data"
                                + " directory)"),
                Flag.of(
                        MEMORY_MAP_SIZE,
                        FlagType.UINT,
                        "10737418240",
                        "Initial memory map size of the database in bytes. It uses the default"
                                + " value if not defined or defined to 0"),
                Flag.of(
                        BUMP_REVISION,
                        FlagType.UINT,
                        "0",
                        "How much to increase the latest revision after restore, at least. Unless this is 0, which keeps the revision and the history, the revision also rises above all that the cluster has had"),
                Flag.bool(
                        MARK_COMPACTED,
                        "Mark the latest revision after restore as the point of scheduled"
                                + " compaction (required if --bump-revision > 0, disallowed"
                                + " otherwise)"),
                DiscoveryFlags.pluginFlag(installation),
                DiscoveryFlags.SETTING,
                StorageFlags.logPluginFlag(installation),
                StorageFlags.statePluginFlag(installation),
                StorageFlags.decoratorFlag(installation),
                StorageFlags.SETTING,
                StorageFlags.PLUGINS_DIR);
    }

    private static void status(Invocation invocation) {
        String name = invocation.requireArgument("snapshot status requires exactly one argument");
        OfflineErrors.runAndTranslate(() -> {
            try (BoltFile file = BoltFile.open(toPath(name))) {
                OutputFormat format = OutputFormat.of(invocation);
                boolean legacy = invocation.flags().getBoolean(LEGACY_OUTPUT);
                format.print(SnapshotStatus.of(file), legacy, invocation.terminal());
            }
        });
    }

    private static void restore(Invocation invocation, Installation installation) {
        FlagValues flags = invocation.flags();
        String name = invocation.requireArgument("snapshot restore requires exactly one argument");
        ConsoleLog log =
                new ConsoleLog(invocation.terminal(), Clock.systemUTC(), "snapshot/restore");
        OfflineErrors.runAndTranslate(
                "open",
                () -> {
                    var request =
                            new SnapshotRestore.Request(
                                    toPath(name),
                                    flags.getBoolean(SKIP_HASH_CHECK),
                                    restoredMember(invocation, installation));
                    Optional<String> warning = SnapshotRestore.run(request, log);
                    if (warning.isEmpty()) return;
                    invocation
                            .terminal()
                            .printlnErr("Warning: " + Latin1Strings.encodeUtf8(warning.get()));
                });
    }

    /** Returns the member that the flags of {@link #restoreFlags} describe. Discovery may block. */
    static RestoredMember restoredMember(Invocation invocation, Installation installation) {
        FlagValues flags = invocation.flags();
        long revisionBump = flags.getLong(BUMP_REVISION);
        if ((revisionBump != 0) != flags.getBoolean(MARK_COMPACTED)) {
            throw ExitException.badArguments("--mark-compacted required if --revision-bump > 0");
        }
        if (revisionBump < 0) {
            throw ExitException.badArguments(
                    "--bump-revision must be at most " + Long.MAX_VALUE + ", the maximum revision");
        }
        String name = stringFlag(flags, NAME);
        String dataDir = stringFlag(flags, DATA_DIR);
        StorageFlags.checkPlugins(invocation, installation);
        ServerConfig.Storage storage = StorageFlags.forNewData(flags, installation);
        RestoredCluster cluster = DiscoveryFlags.resolve(flags, installation, storage.plugins());
        return new RestoredMember(
                flags.isSet(BUMP_REVISION) ? OptionalLong.of(revisionBump) : OptionalLong.empty(),
                cluster.localName(),
                cluster.localPeerUrls(),
                cluster.initialCluster(),
                cluster.token(),
                Path.of(dataDir.isEmpty() ? Product.CURRENT.defaultDataDir(name) : dataDir),
                optionalPath(flags, WAL_DIR),
                storage);
    }

    static String stringFlag(FlagValues flags, String name) {
        return Latin1Strings.decodeUtf8(flags.getString(name));
    }

    /** Returns the path in a flag, or empty if the flag is empty. */
    static Optional<Path> optionalPath(FlagValues flags, String name) {
        return Optional.of(flags.getString(name))
                .filter(text -> !text.isEmpty())
                .map(SnapshotCommands::toPath);
    }

    static Path toPath(String bytes) {
        return Path.of(Latin1Strings.decodeUtf8(bytes));
    }
}
