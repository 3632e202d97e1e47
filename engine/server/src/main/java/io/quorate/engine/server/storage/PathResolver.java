package io.quorate.engine.server.storage;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.Platform;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Resolves paths for root, so that no other user can redirect them with a symbolic link or a
 * rename, before or after the call. Not thread-safe.
 *
 * <p>Each component that another user could replace is opened, and from then on addressed by its
 * {@link PathDescriptor}. Another user's link is followed only to a file of that user; otherwise
 * the methods throw {@link ConfigException}. The results are valid until {@link #close}. A path is
 * returned unchanged if only root controls it, or if this process is not root.
 */
public final class PathResolver implements AutoCloseable {
    private static final int MAX_LINKS = 40;
    private static final int WRITABLE_BY_OTHERS = 0022;
    private static final int STICKY = 01000;

    private final List<PathDescriptor> descriptors = new ArrayList<>();
    private final List<UserPrincipal> otherOwners = new ArrayList<>();
    private int followedLinks;
    private int componentsInProc;

    /** Creates a resolver that holds no descriptors yet. */
    public PathResolver() {}

    /**
     * Returns a stable path to an existing file or directory.
     *
     * @throws NoSuchFileException if this process is root, and the path does not exist
     */
    public Path resolve(Path path) throws IOException {
        return Ownership.isChecked() ? walk(path, false) : path;
    }

    /** Creates a directory and its parents durably with mode 0700, and returns a stable path. */
    public Path createDirectories(Path directory) throws IOException {
        if (Ownership.isChecked()) return walk(directory, true);
        DurableFiles.createDirectories(directory, Platform.ownerOnlyDirectory());
        return directory;
    }

    /**
     * Like {@link #createDirectories}, and all paths below the result are stable too.
     *
     * @throws ConfigException if another user can write to the directory, or could have made it a
     *     link
     */
    public Path createPrivateDirectory(Path directory) throws IOException {
        Path result = createDirectories(directory);
        if (!Ownership.isChecked()) return result;
        Path parent = resolve(requireNonNull(directory.toAbsolutePath().getParent()));
        Path entry = parent.resolve(requireNonNull(directory.getFileName()));
        boolean isRedirected =
                isReplaceable(entry) && !Files.isSameFile(open(entry).path(), result);
        if (!isRedirected && (isPrivate(result) || ignoresOwnership(result))) return result;
        throw new ConfigException(
                "root does not write to %s, which another user controls; remove it, or run the command as its owner"
                        .formatted(displayName(entry)));
    }

    /** Returns the users other than root who own a component of the paths so far, last first. */
    List<UserPrincipal> otherOwners() {
        return List.copyOf(otherOwners.reversed());
    }

    private Path walk(Path path, boolean create) throws IOException {
        int descriptorsBefore = descriptors.size();
        followedLinks = 0;
        try {
            Path result = walk(Path.of("/"), path.toAbsolutePath(), create);
            if (descriptors.size() == descriptorsBefore) return path;
            // With the dot, methods that do not follow links also see a directory.
            return Files.isDirectory(result) ? result.resolve(".") : result;
        } catch (NoSuchFileException e) {
            var failure = new NoSuchFileException(path.toString());
            failure.initCause(e);
            throw failure;
        }
    }

    private Path walk(Path directory, Path path, boolean create) throws IOException {
        Path current = path.isAbsolute() ? Path.of("/") : directory;
        for (Path name : path) {
            Path entry = current.resolve(name);
            if (!create && !Files.isDirectory(current)) {
                throw new NoSuchFileException(entry.toString());
            }
            if (create && !Files.exists(entry, NOFOLLOW_LINKS)) createDirectory(entry);
            // Only the kernel can follow a link such as /proc/1/root.
            boolean isInProc =
                    Platform.device(current).equals(Platform.device(Path.of("/proc/self")));
            if (isInProc) componentsInProc++;
            current = isInProc ? entry : enter(entry);
            if (uid(current) != 0) otherOwners.add(Files.getOwner(current));
        }
        return current;
    }

    private static void createDirectory(Path entry) throws IOException {
        try {
            Files.createDirectory(entry, Platform.ownerOnlyDirectory());
        } catch (FileAlreadyExistsException e) {
            // Created concurrently, and checked like any other entry.
        }
        DurableFiles.syncDirectory(requireNonNull(entry.getParent()));
    }

    /** Returns a stable path to an entry of a stable directory. */
    private Path enter(Path entry) throws IOException {
        if (!isReplaceable(entry)) {
            return Files.isSymbolicLink(entry)
                    ? follow(entry, Files.readSymbolicLink(entry))
                    : entry;
        }
        PathDescriptor descriptor = open(entry);
        Path opened = descriptor.path();
        if (!Files.readAttributes(opened, BasicFileAttributes.class).isSymbolicLink()) {
            return opened;
        }
        if (uid(opened) == 0) return follow(entry, descriptor.readLink());
        try {
            int inProcBefore = componentsInProc;
            Path target = follow(entry, descriptor.readLink());
            // The user could still redirect a path such as /proc/PID/cwd.
            if (uid(target) == uid(opened) && componentsInProc == inProcBefore) return target;
        } catch (NoSuchFileException e) {
            // Root would create the target.
        }
        throw new ConfigException(
                "root does not follow the symbolic link %s, because it belongs to user %s and its target does not; remove the link or, if you trust it, give it to root with \"chown -h root\""
                        .formatted(displayName(entry), Files.getOwner(opened).getName()));
    }

    private Path follow(Path link, Path target) throws IOException {
        if (++followedLinks > MAX_LINKS) {
            throw new FileSystemException(
                    displayName(link), null, "too many levels of symbolic links");
        }
        return walk(requireNonNull(link.getParent()), target, false);
    }

    private PathDescriptor open(Path entry) throws IOException {
        descriptors.add(PathDescriptor.open(entry));
        return descriptors.getLast();
    }

    /** Returns whether a user other than root can replace a directory entry. */
    private static boolean isReplaceable(Path entry) throws IOException {
        Path directory = requireNonNull(entry.getParent());
        if (isPrivate(directory)) return false;
        return uid(directory) != 0
                || (mode(directory) & STICKY) == 0
                || uid(entry, NOFOLLOW_LINKS) != 0;
    }

    private static boolean isPrivate(Path path) throws IOException {
        return uid(path) == 0 && (mode(path) & WRITABLE_BY_OTHERS) == 0;
    }

    /** Detects a file system on which root has no private files, such as NFS with root squash. */
    private static boolean ignoresOwnership(Path directory) throws IOException {
        Path file = directory.resolve("probe-" + UUID.randomUUID());
        PathDescriptor probe = PathDescriptor.create(file);
        try {
            return !isPrivate(probe.path());
        } finally {
            probe.close();
            Files.deleteIfExists(file);
        }
    }

    private static String displayName(Path entry) throws IOException {
        return requireNonNull(entry.getParent()).toRealPath() + "/" + entry.getFileName();
    }

    static int uid(Path path, LinkOption... options) throws IOException {
        return (int) Files.getAttribute(path, "unix:uid", options);
    }

    private static int mode(Path path) throws IOException {
        return (int) Files.getAttribute(path, "unix:mode");
    }

    @Override
    public void close() {
        while (!descriptors.isEmpty()) descriptors.removeLast().close();
    }
}
