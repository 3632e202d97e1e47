package io.quorate.engine.server.offline;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.formats.bbolt.RestoredRevision;
import io.quorate.engine.formats.bbolt.SnapshotImporter;
import io.quorate.engine.node.membership.IdentityGate;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.server.bootstrap.InitialMembership;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.storage.StagedDataDirectory;
import io.quorate.engine.server.storage.Stores;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;

/** Validates a {@link RestoredMember}, and writes its log and its state store. */
final class RestoredMemberWriter {
    /** The term of the initial membership, as if each member had been added by a log entry. */
    private static final long FIRST_TERM = 1;

    private final RestoredMember request;
    private final BiConsumer<String, Map<String, Object>> log;
    private final List<Member> members;

    /**
     * Derives the membership.
     *
     * @throws ConfigException if it is invalid
     */
    RestoredMemberWriter(RestoredMember request, BiConsumer<String, Map<String, Object>> log) {
        this.request = request;
        this.log = log;
        InitialMembership membership =
                InitialMembership.of(
                        InitialCluster.parse(request.initialCluster(), request.token()),
                        request.name());
        try {
            membership.validate(MemberUrl.parseList(request.peerUrls()));
        } catch (InvalidValueException e) {
            throw new ConfigException(e.getMessage(), e);
        }
        this.members = initialMembers(membership);
    }

    private List<Member> initialMembers(InitialMembership membership) {
        List<Member> members =
                MemberIds.initialMembers(membership.peerUrlsByName(), request.token());
        for (int i = 1; i < members.size(); i++) {
            long id = members.get(i).id();
            if (id == members.get(i - 1).id()) {
                throw new ConfigException(
                        "member exists with identical ID " + Long.toHexString(id));
            }
        }
        return members;
    }

    /** Returns the members of the new cluster. */
    List<Member> members() {
        return members;
    }

    /** Returns the revision at which the new cluster starts. */
    RestoredRevision revision(long restoredRevision) {
        if (request.revisionBump().equals(OptionalLong.of(0))) {
            return new RestoredRevision.Unchanged();
        }
        long bump = request.revisionBump().orElse(0);
        long maxBump = Math.max(0, Command.CompleteRestore.MAX_REVISION - restoredRevision);
        if (bump > maxBump) {
            throw new ConfigException(
                    "--bump-revision %d would overflow the revision; pass at most %d"
                            .formatted(bump, maxBump));
        }
        if (bump > 0) {
            log.accept(
                    "bumping latest revision",
                    LogFields.of("latest-revision", restoredRevision, "bump-amount", bump));
        }
        return new RestoredRevision.Raised(bump);
    }

    /** Throws {@link ConfigException} if the data directory or the WAL directory is in use. */
    void checkDirectories() {
        if (!isDataDirAvailable()) {
            throw new ConfigException(
                    "data-dir \"" + request.dataDir() + "\" not empty or could not be read");
        }
        boolean isRetry = StagedDataDirectory.isIncomplete(request.dataDir());
        if (request.walDir().isPresent() && Files.exists(request.walDir().get()) && !isRetry) {
            throw new ConfigException("wal-dir \"" + request.walDir().get() + "\" exists");
        }
    }

    private boolean isDataDirAvailable() {
        // Other problems with a retried restore are reported when the target directory is locked.
        if (StagedDataDirectory.isIncomplete(request.dataDir())) return true;
        try {
            return StagedDataDirectory.findNonEmptyTarget(request.dataDir(), Optional.empty())
                    .isEmpty();
        } catch (ConfigException unreadable) {
            return false;
        }
    }

    /** Throws {@link ConfigException} if the selected plugins cannot be restored into. */
    void checkPlugins(PluginRegistry plugins) {
        checkDurable(Stores.selectedPlugin(request.storage(), plugins, Part.LOG));
        checkDurable(Stores.selectedPlugin(request.storage(), plugins, Part.STATE));
        Stores.rejectUnusedSettings(request.storage(), plugins);
    }

    private static void checkDurable(StoragePlugin plugin) {
        if (plugin.provider().capabilities().durable()) return;
        throw new ConfigException(
                "storage plugin \""
                        + plugin.name()
                        + "\" does not persist data; choose a durable plugin to restore"
                        + " into");
    }

    /**
     * Writes the log and the state store.
     *
     * @param unappliedRequests the payloads of log entries that the members have yet to apply
     */
    void writeStores(
            PluginRegistry plugins,
            StagedDataDirectory staging,
            SnapshotImporter importer,
            List<byte[]> unappliedRequests)
            throws IOException {
        LogIdentity identity;
        try (Stores stores =
                        Stores.open(
                                request.storage(),
                                staging.begin(),
                                plugins,
                                MemoryBudget.ofMaxHeap().storageBytes(),
                                (timing, nanos) -> {},
                                failure -> {});
                StateStore state = stores.state();
                RaftLog log = stores.log()) {
            long index = members.size();
            long lastIndex = index + unappliedRequests.size();
            try (var installer =
                    new DigestingInstaller(
                            state.beginInstall(new LogPosition(index, FIRST_TERM)))) {
                importer.importInto(installer);
                installer.commit();
                identity = identify(installer.digestWith(unappliedRequests), staging);
            }
            log.initialize(identity);
            log.append(List.of(), new HardState(FIRST_TERM, 0, 0)).join();
            log.reset(index, FIRST_TERM);
            if (!unappliedRequests.isEmpty()) {
                log.append(
                                toLogEntries(index, unappliedRequests),
                                new HardState(FIRST_TERM, 0, lastIndex))
                        .join();
            }
        }
        members.forEach(member -> logAdded(member, identity.clusterId()));
    }

    /** Logs the IDs, by which an operator can check that all members were restored alike. */
    private void logAdded(Member member, long clusterId) {
        log.accept(
                "added member",
                LogFields.of(
                        "cluster-id",
                        Long.toHexString(clusterId),
                        "added-peer-id",
                        Long.toHexString(member.id()),
                        "added-peer-peer-urls",
                        member.peerUrls()));
    }

    private static List<LogEntry> toLogEntries(long baseIndex, List<byte[]> unappliedRequests) {
        List<LogEntry> entries = new ArrayList<>();
        for (byte[] request : unappliedRequests) {
            long index = baseIndex + 1 + entries.size();
            entries.add(new LogEntry(index, FIRST_TERM, EntryType.NORMAL.ordinal(), request));
        }
        return entries;
    }

    /**
     * Returns the IDs of the member. Raft takes all members to start from the same state, so their
     * identity must depend on the data. Normally the cluster ID does, which also tells clients of
     * the restore. A planned move keeps etcd's ID, and only the peers compare the digest.
     */
    private LogIdentity identify(long dataDigest, StagedDataDirectory staging) {
        Member self =
                members.stream()
                        .filter(member -> member.name().equals(request.name()))
                        .findFirst()
                        .orElseThrow();
        List<Long> ids = new ArrayList<>();
        if (request.revisionBump().equals(OptionalLong.of(0))) {
            IdentityGate.recordRestoredData(staging.identityStore(), dataDigest);
        } else {
            ids.add(dataDigest);
        }
        members.forEach(member -> ids.add(member.id()));
        return new LogIdentity(MemberIds.clusterId(ids), self.id());
    }
}
