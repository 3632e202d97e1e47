package io.quorate.engine.server.storage;

import static io.quorate.engine.node.settings.MemberSettings.WAL_DIR;

import io.quorate.engine.server.config.ServerConfig;
import io.quorate.spi.storage.DecoratedStorageProvider;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.toolkit.NioFileIo;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The locations of a member's files, in Quorate's format and in etcd's. Immutable.
 *
 * <pre>
 * member/descriptor   Quorate: {@link MemberDescriptor}
 * member/identity     Quorate: {@link IdentityFile}
 * member/state/       Quorate: the state store
 * member/index/       Quorate: {@link IndexCheckpoints}
 * member/log/         Quorate: the Raft log, unless it is in the WAL directory
 * member/snap/        etcd's database and snapshot files, or {@link EtcdGuard}
 * member/wal/         the default WAL directory: etcd's WAL, or {@link EtcdGuard}
 * member/backup-X-N/  the files that a {@link MemberReplacement} has replaced
 * </pre>
 *
 * @param dataDir {@code --data-dir}
 * @param configuredWalDir {@code --wal-dir}, if given
 */
public record MemberLayout(Path dataDir, Optional<Path> configuredWalDir) {
    private static final Pattern ETCD_SEGMENT = Pattern.compile("[0-9a-f]{16}-[0-9a-f]{16}\\.wal");

    public static MemberLayout of(ServerConfig config) {
        return new MemberLayout(config.dataDir(), config.get(WAL_DIR));
    }

    public Path memberDir() {
        return dataDir.resolve("member");
    }

    public Path stateDir() {
        return ServerConfig.stateDir(dataDir);
    }

    public Path indexDir() {
        return memberDir().resolve("index");
    }

    public Path snapDir() {
        return memberDir().resolve("snap");
    }

    /** Returns the directory in which etcd looks for its WAL. */
    public Path walDir() {
        return configuredWalDir.orElseGet(this::defaultWalDir);
    }

    Path defaultWalDir() {
        return memberDir().resolve("wal");
    }

    /**
     * Returns the directory of the Raft log. As in etcd, {@code --wal-dir=DATA/member/wal} and no
     * {@code --wal-dir} find the same log. A new log goes to {@code member/wal} if that is named by
     * the flag or is on another volume.
     */
    public Path logDir() {
        Path wal = walDir();
        if (!canonical(wal).equals(canonical(defaultWalDir()))) return wal;
        Path log = ServerConfig.logDir(dataDir);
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
        return Files.exists(MemberDescriptor.file(memberDir()))
                || !listData(stateDir()).isEmpty()
                || !listData(ServerConfig.logDir(dataDir)).isEmpty()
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

    /**
     * Gives a file to the owner of the member directory, so that a member can still use its files
     * after root has run an offline command.
     */
    void inheritOwner(Path path) throws IOException {
        try {
            Object owner = Files.getAttribute(memberDir(), "unix:uid");
            if (owner.equals(Files.getAttribute(path, "unix:uid"))) return;
            Object group = Files.getAttribute(memberDir(), "unix:gid");
            Files.setAttribute(path, "unix:uid", owner, LinkOption.NOFOLLOW_LINKS);
            Files.setAttribute(path, "unix:gid", group, LinkOption.NOFOLLOW_LINKS);
        } catch (FileSystemException e) {
            // Only root can change the owner, and only root needs to.
        }
    }

    /**
     * Gives the files of the log and the state store to the owner of the member directory. Opening
     * a store can create files, even if the caller only reads.
     */
    public void inheritOwnerOfStores() throws IOException {
        for (Path store : List.of(logDir(), stateDir())) {
            Path decorated = store.resolve(DecoratedStorageProvider.BACKEND_DIRECTORY);
            for (Path directory : List.of(store, decorated)) {
                if (!Files.isDirectory(directory)) continue;
                for (String name : listData(directory)) inheritOwner(directory.resolve(name));
            }
        }
    }

    static Path canonical(Path path) {
        return path.toAbsolutePath().normalize();
    }

    private boolean isSeparateVolume(Path directory) {
        try {
            return Files.isDirectory(directory)
                    && (Files.isSymbolicLink(directory)
                            || !Files.getAttribute(directory, "unix:dev")
                                    .equals(Files.getAttribute(memberDir(), "unix:dev")));
        } catch (IOException e) {
            throw StorageException.of("cannot read the attributes of " + directory, e);
        }
    }
}
