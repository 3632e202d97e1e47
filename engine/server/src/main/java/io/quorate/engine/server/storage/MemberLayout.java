package io.quorate.engine.server.storage;

import static io.quorate.engine.settings.MemberSettings.WAL_DIR;

import io.quorate.api.common.Platform;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.toolkit.NioFileIo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The locations of a member's files, in Quorate's format and in etcd's. Immutable.
 *
 * <pre>
 * member/descriptor           Quorate: {@link MemberDescriptor}
 * member/identity             Quorate: {@link IdentityFile}
 * member/timeline             Quorate: the same, once a witness has been used
 * member/forced               Quorate: the same, once --force-new-cluster has been used
 * member/member.lock          Quorate: {@link MemberLock}
 * member/running-time         Quorate: the clock of automatic compaction, once that has been used
 * member/state/               Quorate: the state store
 * member/index/               Quorate: {@link IndexCheckpoints}
 * member/log/                 Quorate: the Raft log, unless it is in the WAL directory
 * member/incoming.db          Quorate: a snapshot that is being received from etcd
 * member/snap/                etcd's database and snapshot files, or {@link EtcdGuard}
 * member/wal/                 the default WAL directory: etcd's WAL, or {@link EtcdGuard}
 * member/backup-X-N/          the files that a {@link MemberReplacement} has replaced
 * member.incomplete/          the member that a {@link StagedDataDirectory} is writing
 * member.incomplete.lock      the {@link LockFile} of the command that writes it
 * fixtures/                   the certificates that the member has issued to itself
 * proxy/                      the data of etcd's v2 proxy, which is rejected
 * </pre>
 *
 * <p>Automatic membership adds these:
 *
 * <pre>
 * member/origin               how the member came into being, in JSON
 * member/location             the member's ID and the peer URL at which it has last run, in JSON
 * member/corrupt              the error with which the member has last stopped, if it was corruption
 * membership/anchor           empty; a copy of it has another creation time
 * membership/anchor-created   the creation time of the original
 * membership/ticket           the join state of a pending member, in JSON
 * membership/staging/member/  the next member, until it is renamed into place
 * membership/corrupt-N/       data that was set aside, and is never deleted
 * membership/superseded-N/    the same
 * membership/removed/         the data of the member that was removed last
 * </pre>
 *
 * <p>A class that writes temporary or marker files inside one of these directories names them
 * itself.
 *
 * @param dataDir {@code --data-dir}
 * @param configuredWalDir {@code --wal-dir}, if given
 */
public record MemberLayout(Path dataDir, Optional<Path> configuredWalDir) {
    // The entries of the data directory.
    static final String MEMBER_DIR = "member";
    static final String INCOMPLETE_MEMBER_DIR = "member.incomplete";
    static final String STAGING_LOCK_FILE = "member.incomplete.lock";
    static final String AUTOMATION_DIR = "membership";
    static final String PROXY_DIR = "proxy";
    static final String FIXTURES_DIR = "fixtures";

    // The entries of the member directory that are also created in a staged one.
    static final String DESCRIPTOR_FILE = "descriptor";
    static final String IDENTITY_FILE = "identity";
    static final String TIMELINE_FILE = "timeline";
    static final String FORCED_START_FILE = "forced";
    static final String STATE_DIR = "state";
    static final String SNAP_DIR = "snap";
    static final String DEFAULT_WAL_DIR = "wal";

    /** The name of etcd's database in its snapshot directory. */
    public static final String ETCD_DATABASE = "db";

    private static final Pattern ETCD_SEGMENT = Pattern.compile("[0-9a-f]{16}-[0-9a-f]{16}\\.wal");

    public static MemberLayout of(ServerConfig config) {
        return new MemberLayout(config.dataDir(), config.get(WAL_DIR));
    }

    /** Returns the layout of a data directory without {@code --wal-dir}. */
    public static MemberLayout of(Path dataDir) {
        return new MemberLayout(dataDir, Optional.empty());
    }

    /** Returns the layout in which a path is the {@link #etcdDatabase}, if there is one. */
    public static Optional<MemberLayout> ofEtcdDatabase(Path file) {
        Path relative = of(Path.of("")).etcdDatabase();
        return file.endsWith(relative)
                ? Optional.of(of(file.resolve("../".repeat(relative.getNameCount())).normalize()))
                : Optional.empty();
    }

    public Path memberDir() {
        return dataDir.resolve(MEMBER_DIR);
    }

    public Path stateDir() {
        return memberDir().resolve(STATE_DIR);
    }

    public Path indexDir() {
        return memberDir().resolve("index");
    }

    public Path snapDir() {
        return memberDir().resolve(SNAP_DIR);
    }

    public Path etcdDatabase() {
        return snapDir().resolve(ETCD_DATABASE);
    }

    public Path descriptorFile() {
        return memberDir().resolve(DESCRIPTOR_FILE);
    }

    public Path identityFile() {
        return memberDir().resolve(IDENTITY_FILE);
    }

    public Path runningTimeFile() {
        return memberDir().resolve("running-time");
    }

    Path lockFile() {
        return memberDir().resolve("member.lock");
    }

    Path incomingSnapshotFile() {
        return memberDir().resolve("incoming.db");
    }

    public Path fixturesDir() {
        return dataDir.resolve(FIXTURES_DIR);
    }

    public Path originFile() {
        return memberDir().resolve("origin");
    }

    public Path locationFile() {
        return memberDir().resolve("location");
    }

    public Path corruptionFile() {
        return memberDir().resolve("corrupt");
    }

    public Path automationDir() {
        return dataDir.resolve(AUTOMATION_DIR);
    }

    public Path anchorFile() {
        return automationDir().resolve("anchor");
    }

    public Path anchorTimeFile() {
        return automationDir().resolve("anchor-created");
    }

    public Path joinStateFile() {
        return automationDir().resolve("ticket");
    }

    /** Returns the data directory in which automatic membership prepares the next member. */
    public MemberLayout nextMember() {
        return of(automationDir().resolve("staging"));
    }

    /** Returns the directory in which etcd looks for its WAL. */
    public Path walDir() {
        return configuredWalDir.orElseGet(this::defaultWalDir);
    }

    Path defaultWalDir() {
        return memberDir().resolve(DEFAULT_WAL_DIR);
    }

    Path defaultLogDir() {
        return memberDir().resolve("log");
    }

    /** Returns the log directory that the flags name. Unlike {@link #logDir}, reads no files. */
    public Path configuredLogDir() {
        return configuredWalDir.orElseGet(this::defaultLogDir);
    }

    /**
     * Returns the directory of the Raft log. As in etcd, {@code --wal-dir=DATA/member/wal} and no
     * {@code --wal-dir} find the same log. A new log goes to {@code member/wal} if that is named by
     * the flag or is on another volume.
     */
    public Path logDir() {
        Path wal = walDir();
        if (!canonical(wal).equals(canonical(defaultWalDir()))) return wal;
        Path log = defaultLogDir();
        if (!listData(log).isEmpty()) return log;
        boolean useWalDir =
                configuredWalDir.isPresent() || pluginOf(wal).isPresent() || isSeparateVolume(wal);
        return useWalDir ? wal : log;
    }

    /** Returns the segment files of etcd's WAL, oldest first. */
    public List<Path> etcdSegments() {
        return DataDirectory.listNames(walDir()).stream()
                .filter(ETCD_SEGMENT.asMatchPredicate())
                .map(walDir()::resolve)
                .toList();
    }

    /** Returns whether there is any data in Quorate's format, even if it is incomplete. */
    public boolean hasQuorateData() {
        return Files.exists(descriptorFile())
                || !listData(stateDir()).isEmpty()
                || !listData(defaultLogDir()).isEmpty()
                || pluginOf(walDir()).isPresent();
    }

    /**
     * Returns whether the member's data is in etcd's format. The WAL is missing if etcd never
     * finished its first start, or if {@code --wal-dir} is wrong.
     */
    public boolean isEtcdFormat() {
        return !hasQuorateData() && (!listData(snapDir()).isEmpty() || !etcdSegments().isEmpty());
    }

    /** Returns whether there is neither a log nor a state store, in either format. */
    public boolean isEmpty() {
        return !isEtcdFormat() && listData(logDir()).isEmpty() && listData(stateDir()).isEmpty();
    }

    /** Returns the names in a directory that belong to a storage plugin or to etcd. */
    static Set<String> listData(Path directory) {
        Set<String> names = DataDirectory.listNamesExceptLostAndFound(directory);
        names.removeIf(name -> EtcdGuard.isGuard(name) || MemberReplacement.isReserved(name));
        return names;
    }

    /** Returns the name of the storage plugin that wrote a directory, if any. */
    public static Optional<String> pluginOf(Path directory) {
        try {
            return FormatMarker.find(new NioFileIo(), directory).map(FormatMarker::plugin);
        } catch (IOException e) {
            throw StorageException.of("cannot read the STAMP file in " + directory, e);
        }
    }

    static Path canonical(Path path) {
        return path.toAbsolutePath().normalize();
    }

    private boolean isSeparateVolume(Path directory) {
        try {
            return Files.isDirectory(directory)
                    && (Files.isSymbolicLink(directory)
                            || !Platform.device(directory).equals(Platform.device(memberDir())));
        } catch (IOException e) {
            throw StorageException.of("cannot read the attributes of " + directory, e);
        }
    }

    /** Returns the directories that a member may delete, and that can each be a mount point. */
    public List<Path> dataDirectories() {
        return List.of(dataDir(), memberDir(), stateDir(), configuredLogDir());
    }
}
