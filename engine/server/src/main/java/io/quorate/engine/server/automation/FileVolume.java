package io.quorate.engine.server.automation;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.Platform;
import io.quorate.engine.node.automation.Origin;
import io.quorate.engine.node.automation.Volume;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.StagedDataDirectory;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/**
 * A data directory with automatic membership. {@link MemberLayout} lists its files. Not
 * thread-safe.
 */
public final class FileVolume implements Volume {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private final MemberLayout layout;
    private final Path directory;

    private interface Change {
        void run() throws IOException;
    }

    /** Opens nothing. The layout must not have a separate WAL directory. */
    public FileVolume(MemberLayout layout) {
        this.layout = layout;
        this.directory = layout.automationDir();
    }

    /** Returns the data directory in which the next member is prepared. */
    Path stagingDir() {
        return layout.nextMember().dataDir();
    }

    @Override
    public boolean hasData() {
        return !DataDirectory.listNames(layout.memberDir()).isEmpty()
                || StagedDataDirectory.isIncomplete(layout.dataDir());
    }

    /**
     * Checks for corruption that opening the stores would not reveal.
     *
     * @throws StorageException.CorruptionException if there is any
     */
    public void checkIntegrity() {
        Path originFile = layout.originFile();
        if (Files.exists(layout.corruptionFile())) {
            throw corruption(
                    "the member has stopped because of the error in %s; delete that file and restart to try the data again"
                            .formatted(layout.corruptionFile()));
        }
        boolean hasOrigin = origin().isPresent();
        if (!hasOrigin && Files.exists(originFile)) throw corruption(originFile + " is corrupt");
        boolean hasIdentity = Files.exists(layout.identityFile());
        // The descriptor is written after the identity. Peers would ignore a new identity.
        if (hasDescriptor() && hasOrigin && !hasIdentity) {
            throw corruption("the identity is missing from " + layout.memberDir());
        }
        // Only a member that has never run may start without stores.
        boolean mayBeEmpty = hasOrigin && !hasIdentity;
        if (layout.isEmpty()
                && !mayBeEmpty
                && !StagedDataDirectory.isIncomplete(layout.dataDir())) {
            throw corruption("the log and the state store are missing from " + layout.memberDir());
        }
    }

    private boolean hasDescriptor() {
        try {
            return MemberDescriptor.read(layout).isPresent();
        } catch (MemberDescriptor.CorruptDescriptorException e) {
            throw corruption(String.valueOf(e.getMessage()));
        }
    }

    private static StorageException corruption(String message) {
        return new StorageException.CorruptionException(message, null);
    }

    /** Makes {@link #checkIntegrity} fail from now on. */
    public void markCorrupt(Throwable cause) {
        change(() -> DurableFiles.write(layout.corruptionFile(), (cause + "\n").getBytes(UTF_8)));
    }

    @Override
    public Optional<Origin> origin() {
        return read(layout.originFile(), AutomationJson::readOrigin);
    }

    @Override
    public Optional<JoinState> joinState() {
        return read(layout.joinStateFile(), AutomationJson::readJoinState);
    }

    @Override
    public void adopt(Origin.Adopted origin) {
        change(() -> DurableFiles.write(layout.originFile(), AutomationJson.write(origin)));
    }

    @Override
    public Optional<Location> location() {
        return read(layout.locationFile(), AutomationJson::readLocation);
    }

    @Override
    public void saveLocation(Location location) {
        if (location().equals(Optional.of(location))) return;
        change(() -> DurableFiles.write(layout.locationFile(), AutomationJson.write(location)));
    }

    /**
     * Recognizes a copy that was made file by file, but not a snapshot of the file system or disk.
     */
    @Override
    public boolean isCopy() {
        Optional<String> recorded = recordedAnchorTime();
        return recorded.isPresent()
                && anchorTime().filter(time -> !time.equals(recorded.get())).isPresent();
    }

    @Override
    public void acceptCopy() {
        if (anchorTime().isPresent() && anchorTime().equals(recordedAnchorTime())) return;
        change(() -> {
            DurableFiles.createDirectories(directory, Platform.ownerOnlyDirectory());
            if (Files.deleteIfExists(layout.anchorTimeFile())) {
                DurableFiles.syncDirectory(directory);
            }
            DurableFiles.write(layout.anchorFile(), new byte[0]);
            DurableFiles.write(layout.anchorTimeFile(), anchorTime().orElse("").getBytes(UTF_8));
        });
    }

    private Optional<String> recordedAnchorTime() {
        return read(layout.anchorTimeFile(), bytes -> new String(bytes, UTF_8));
    }

    private Optional<String> anchorTime() {
        try {
            return Optional.of(
                    Files.readAttributes(layout.anchorFile(), BasicFileAttributes.class)
                            .creationTime()
                            .toString());
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (IOException e) {
            throw StorageException.of("cannot read " + layout.anchorFile(), e);
        }
    }

    /** Returns whether there is data that records its plugins. */
    public boolean recordsPlugins() {
        return Files.exists(layout.descriptorFile());
    }

    /** Returns empty if the file is missing or malformed. */
    private static <T> Optional<T> read(Path file, Function<byte[], T> parser) {
        try {
            return Optional.of(parser.apply(Files.readAllBytes(file)));
        } catch (NoSuchFileException | IllegalArgumentException e) {
            return Optional.empty();
        } catch (IOException e) {
            throw StorageException.of("cannot read " + file, e);
        }
    }

    @Override
    public void saveJoinState(JoinState joinState) {
        change(() -> {
            DurableFiles.createDirectories(directory, Platform.ownerOnlyDirectory());
            DurableFiles.write(layout.joinStateFile(), AutomationJson.write(joinState));
            if (!Files.exists(layout.anchorTimeFile())) acceptCopy();
        });
    }

    @Override
    public void deleteJoinState() {
        change(() -> {
            if (Files.deleteIfExists(layout.joinStateFile())) DurableFiles.syncDirectory(directory);
            DurableFiles.deleteTree(stagingDir());
        });
    }

    @Override
    public void setAside(Obsolescence reason) {
        String name = reason.name().toLowerCase(Locale.ROOT);
        Path target = reason == Obsolescence.REMOVED ? directory.resolve(name) : unusedPath(name);
        change(() -> {
            DurableFiles.createDirectories(directory, Platform.ownerOnlyDirectory());
            DurableFiles.deleteTree(target);
            Files.move(layout.memberDir(), target, StandardCopyOption.ATOMIC_MOVE);
            DurableFiles.syncDirectory(directory);
            DurableFiles.syncDirectory(layout.dataDir());
        });
        LOG.log(
                reason == Obsolescence.CORRUPT ? WARNING : INFO,
                "moved the previous member's data aside; delete it when you no longer need it",
                LogFields.of("reason", name, "path", target));
    }

    private Path unusedPath(String prefix) {
        for (int number = 1; ; number++) {
            Path path = directory.resolve(prefix + "-" + number);
            if (!Files.exists(path)) return path;
        }
    }

    @Override
    public void create(Origin origin) {
        Path staged = layout.nextMember().memberDir();
        change(() -> {
            if (!(origin instanceof Origin.Founded && origin.restoreId() > 0)) {
                DurableFiles.deleteTree(stagingDir());
                DurableFiles.createDirectories(staged, Platform.ownerOnlyDirectory());
            }
            DurableFiles.write(layout.nextMember().originFile(), AutomationJson.write(origin));
            DurableFiles.publish(staged, layout.memberDir());
        });
    }

    private void change(Change change) {
        try {
            change.run();
        } catch (IOException e) {
            throw StorageException.of("cannot write to the data directory " + layout.dataDir(), e);
        }
    }
}
