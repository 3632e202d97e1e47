package io.quorate.engine.server.storage;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Platform;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.UserPrincipal;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the other users who control files that root is about to use. Thread-safe.
 *
 * <p>The results are empty unless this process is root on Linux. The methods throw {@link
 * ConfigException} for a symbolic link that {@link PathResolver} does not follow.
 */
public final class Ownership {
    private static final boolean IS_ROOT = Platform.isRootOnLinux();

    private Ownership() {}

    /**
     * Returns whether paths are checked. That needs native access, which an application may lack.
     */
    static boolean isChecked() {
        boolean hasNativeAccess = Ownership.class.getModule().isNativeAccessEnabled();
        return IS_ROOT && (hasNativeAccess || !MemberScope.current().isEmbedded());
    }

    /**
     * Returns the other user to whom a member belongs or, if there is no member, who could create
     * it. Root's own member can be in another user's directory, as on a container's volume.
     */
    public static Optional<UserPrincipal> otherOwner(MemberLayout layout) throws IOException {
        if (!isChecked()) return Optional.empty();
        try (var resolver = new PathResolver()) {
            Path member;
            try {
                member = resolver.resolve(layout.memberDir());
            } catch (NoSuchFileException e) {
                return resolver.otherOwners().stream().findFirst();
            }
            // Another user can rename any directory of root, such as lost+found, to "member".
            boolean hasData =
                    Files.exists(member.resolve(MemberLayout.STATE_DIR))
                            || Files.exists(member.resolve(MemberLayout.SNAP_DIR));
            if (PathResolver.uid(member) != 0 || !hasData) {
                return resolver.otherOwners().stream().findFirst();
            }
            for (Path directory : MemberReplacement.directories(layout)) {
                if (!Files.exists(directory)) continue;
                Path store = resolver.resolve(directory);
                if (PathResolver.uid(store) != 0) return Optional.of(Files.getOwner(store));
            }
            return Optional.empty();
        }
    }

    /**
     * Returns the other users who own a component of a path, or a file below it. The path need not
     * exist.
     *
     * @param depth the number of levels below the path to inspect
     */
    public static List<UserPrincipal> otherOwners(Path path, int depth) throws IOException {
        if (!isChecked()) return List.of();
        var visitor = new OwnerCollector();
        visitor.addOwnersOfComponents(path);
        Files.walkFileTree(path, Set.of(FileVisitOption.FOLLOW_LINKS), depth, visitor);
        return List.copyOf(visitor.owners);
    }

    private static final class OwnerCollector extends SimpleFileVisitor<Path> {
        private final Set<UserPrincipal> owners = new LinkedHashSet<>();

        void addOwnersOfComponents(Path path) throws IOException {
            try (var resolver = new PathResolver()) {
                try {
                    resolver.resolve(path);
                } catch (NoSuchFileException | AccessDeniedException e) {
                    // The owners of the existing components could create it.
                }
                owners.addAll(resolver.otherOwners());
            }
        }

        @Override
        public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
                throws IOException {
            return visitFile(directory, attributes);
        }

        @Override
        public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
                throws IOException {
            try {
                if (Files.isSymbolicLink(file)) addOwnersOfComponents(file);
                else if (PathResolver.uid(file) != 0) owners.add(Files.getOwner(file));
            } catch (NoSuchFileException e) {
                // Deleted by a running member.
            }
            return FileVisitResult.CONTINUE;
        }

        @Override
        public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
            if (Files.isSymbolicLink(file)) addOwnersOfComponents(file);
            // What cannot be opened is reported when it is used.
            return FileVisitResult.CONTINUE;
        }
    }
}
