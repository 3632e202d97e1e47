package io.quorate.etcdutl;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.ValidatingAction;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.flag.UsageException;
import io.quorate.cli.terminal.ExitException;
import io.quorate.engine.formats.bbolt.SnapshotExporter;
import io.quorate.engine.server.offline.KeyMigration;
import io.quorate.engine.server.offline.OfflineState;
import io.quorate.engine.server.offline.StorageMigration;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.spi.storage.ReadView;

import java.nio.file.Path;
import java.time.Clock;
import java.util.Map;
import java.util.Optional;

/**
 * The {@code migrate} command, with two extensions: {@code --into} copies the data to other storage
 * plugins, and {@code --v2-keys} converts v2 keys as {@code etcdctl migrate} used to.
 *
 * <p>Quorate's storage format depends on the plugin, not on the etcd version, so {@code
 * --target-version} rewrites nothing. It confirms the current version, and rejects any other with
 * instructions.
 */
final class MigrateCommand {
    private static final String DATA_DIR = "data-dir";
    private static final String TARGET_VERSION = "target-version";
    private static final String FORCE = "force";
    private static final String INTO = "into";
    private static final String WAL_DIR = "wal-dir";
    private static final String V2_KEYS = "v2-keys";
    private static final String NO_TTL = "no-ttl";
    private static final String TRANSFORMER = "transformer";

    private MigrateCommand() {}

    static Command command(Installation installation) {
        return Command.leaf(
                "migrate",
                "Migrates schema of etcd data dir files to make them compatible with different etcd"
                        + " version",
                new ModeSelector(
                        RequiredArguments.flags(
                                invocation -> copyToNewStorage(invocation, installation),
                                DATA_DIR,
                                INTO),
                        RequiredArguments.flags(
                                invocation -> migrateV2Keys(invocation, installation),
                                DATA_DIR,
                                V2_KEYS),
                        RequiredArguments.flags(
                                invocation -> checkStorageVersion(invocation, installation),
                                DATA_DIR,
                                TARGET_VERSION)),
                Flag.string(DATA_DIR, "Path to the etcd data dir"),
                Flag.string(
                        TARGET_VERSION,
                        "Target etcd version to migrate contents of data dir. Minimal value 3.5."
                                + " Format \"X.Y\" for example 3.6."),
                Flag.bool(
                        FORCE,
                        "Ignore migration failure and forcefully override storage version. Not"
                                + " recommended."),
                Flag.string(
                        INTO,
                        "Copy the data to this empty data directory, using the plugins given by"
                                + " --storage-log, --storage-state and --storage-decorator (default:"
                                + " unchanged), and verify the copy"),
                Flag.bool(V2_KEYS, "Copy the v2 keys to the v3 key space; the v2 keys are kept"),
                Flag.bool(NO_TTL, "Skip keys that have a TTL (with --v2-keys)"),
                Flag.string(
                        TRANSFORMER, "Path to a program that transforms each key (with --v2-keys)"),
                Flag.string(
                        WAL_DIR,
                        "Path to the WAL directory if it is outside the data directory (with --into"
                                + " or --v2-keys)"),
                StorageFlags.logPluginFlag(installation),
                StorageFlags.statePluginFlag(installation),
                StorageFlags.decoratorFlag(installation),
                StorageFlags.SETTING,
                StorageFlags.PLUGINS_DIR);
    }

    /** Selects one of the three modes from the flags. */
    private record ModeSelector(
            RequiredArguments copyMode, RequiredArguments v2KeysMode, RequiredArguments versionMode)
            implements ValidatingAction {
        private RequiredArguments selectMode(FlagValues flags) {
            if (flags.isSet(INTO)) return copyMode;
            if (flags.isSet(V2_KEYS)) return v2KeysMode;
            boolean lacksInto = !flags.isSet(TARGET_VERSION) && StorageFlags.selectsPlugin(flags);
            return lacksInto ? copyMode : versionMode;
        }

        @Override
        public void validate(FlagValues flags) throws UsageException {
            selectMode(flags).validate(flags);
        }

        @Override
        public void run(Invocation invocation) {
            selectMode(invocation.flags()).run(invocation);
        }
    }

    private static void migrateV2Keys(Invocation invocation, Installation installation) {
        FlagValues flags = invocation.flags();
        Optional<Path> transformer = SnapshotCommands.optionalPath(flags, TRANSFORMER);
        KeyMigration.Request request =
                new KeyMigration.Request(
                        SnapshotCommands.toPath(flags.getString(DATA_DIR)),
                        SnapshotCommands.optionalPath(flags, WAL_DIR),
                        !flags.getBoolean(NO_TTL),
                        transformer,
                        StorageFlags.forExistingData(flags, installation));
        StorageFlags.checkOwner(
                new MemberLayout(request.dataDir(), request.walDir()), invocation, installation);
        OfflineErrors.runAndTranslate(() -> {
            if (transformer.isEmpty()) invocation.terminal().println("using default transformer");
            int changedKeyCount = KeyMigration.run(request);
            invocation.terminal().println("finished transforming keys");
            new ConsoleLog(invocation.terminal(), Clock.systemUTC(), "etcdutl/migrate")
                    .accept(
                            "copied v2 keys to the v3 key space",
                            Map.of("changed", changedKeyCount));
        });
    }

    private static void copyToNewStorage(Invocation invocation, Installation installation) {
        FlagValues flags = invocation.flags();
        MemberLayout source =
                new MemberLayout(
                        SnapshotCommands.toPath(flags.getString(DATA_DIR)),
                        SnapshotCommands.optionalPath(flags, WAL_DIR));
        StorageFlags.checkOwner(source, invocation, installation);
        OfflineErrors.runAndTranslate(() -> {
            StorageMigration.Request request =
                    new StorageMigration.Request(
                            source.dataDir(),
                            source.configuredWalDir(),
                            SnapshotCommands.toPath(flags.getString(INTO)),
                            StorageFlags.forCopyOf(source, flags, installation));
            StorageMigration.Result result = StorageMigration.run(request);
            new ConsoleLog(invocation.terminal(), Clock.systemUTC(), "etcdutl/migrate")
                    .accept(
                            "copied and verified the data",
                            Map.of(
                                    "rows",
                                    result.records(),
                                    "entries",
                                    result.entries(),
                                    "state-sha256",
                                    result.stateDigest(),
                                    "log-sha256",
                                    result.logDigest()));
        });
    }

    private static void checkStorageVersion(Invocation invocation, Installation installation) {
        String targetVersion =
                Latin1Strings.decodeUtf8(invocation.flags().getString(TARGET_VERSION));
        validateTargetVersion(targetVersion);
        Path dataDir = SnapshotCommands.toPath(invocation.flags().getString(DATA_DIR));
        StorageFlags.checkOwner(MemberLayout.of(dataDir), invocation, installation);
        OfflineErrors.runAndTranslate(() -> {
            try (OfflineState state =
                            StorageFlags.openState(dataDir, invocation.flags(), installation);
                    ReadView view = state.store().view()) {
                StorageFlags.warnIfStale(dataDir, state, invocation, installation);
                String currentVersion = new SnapshotExporter(view).storageVersion().orElse("");
                requireSameVersion(invocation, currentVersion, targetVersion);
            }
        });
    }

    private static void validateTargetVersion(String targetVersion) {
        if (targetVersion.chars().filter(c -> c == '.').count() != 1) {
            throw ExitException.badArguments(
                    "wrong target version format, expected \"X.Y\", got \"" + targetVersion + "\"");
        }
        String[] parts = targetVersion.split("\\.", -1);
        long major = parseVersionPart(parts[0]);
        long minor = parseVersionPart(parts[1]);
        if (major < 3 || major == 3 && minor < 5) {
            throw ExitException.badArguments(
                    "target version \"" + targetVersion + "\" not supported. Minimal \"3.5\"");
        }
    }

    private static long parseVersionPart(String part) {
        try {
            return GoFormat.parseInt(part, 10);
        } catch (InvalidValueException e) {
            throw ExitException.badArguments("failed to parse target version: " + e.getMessage());
        }
    }

    private static void requireSameVersion(
            Invocation invocation, String currentVersion, String targetVersion) {
        if (currentVersion.equals(targetVersion + ".0")) {
            new ConsoleLog(invocation.terminal(), Clock.systemUTC(), "etcdutl/migrate")
                    .accept("storage version up-to-date", Map.of("storage-version", targetVersion));
            return;
        }
        throw Etcdutl.errorExit(
                "cannot migrate storage version \""
                        + currentVersion
                        + "\" to \""
                        + targetVersion
                        + "\" in place; save a snapshot and restore it with the etcdutl of that"
                        + " version");
    }
}
