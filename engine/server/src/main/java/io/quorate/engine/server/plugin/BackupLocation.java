package io.quorate.engine.server.plugin;

import io.quorate.api.common.ConfigException;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Checks that a {@code file} backup would not be lost together with the member's data. */
final class BackupLocation {
    /** A network mount that hangs must not prevent the member from starting. */
    private static final long TIMEOUT_SECONDS = 2;

    /** The limit of Linux, which also ends a cycle. */
    private static final int MAX_LINKS = 40;

    private BackupLocation() {}

    /**
     * Checks a URL that its store has accepted. None of the directories needs to exist.
     *
     * @throws ConfigException if it is in one of the directories, by name or through symbolic links
     */
    static void requireOutside(URI url, List<Path> memberDirectories) {
        if (!"file".equalsIgnoreCase(url.getScheme())) return;
        Path backup = Path.of(url.getPath());
        Path resolved =
                CompletableFuture.supplyAsync(
                                () -> resolveLinks(backup),
                                Thread.ofPlatform().daemon().name("backup-location")::start)
                        .completeOnTimeout(backup.normalize(), TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .join();
        for (Path directory : memberDirectories) {
            Path absolute = directory.toAbsolutePath();
            if (backup.normalize().startsWith(absolute.normalize())
                    || resolved.startsWith(resolveLinks(absolute))) {
                throw new ConfigException(
                        "the backup URL %s is inside the member's data in %s, and would be lost or deleted with it; choose a directory outside --data-dir and --wal-dir, preferably on another machine"
                                .formatted(url, absolute));
            }
        }
    }

    /** Unlike {@link Path#toRealPath}, this also follows links whose targets do not exist yet. */
    private static Path resolveLinks(Path absolute) {
        Deque<Path> names = new ArrayDeque<>();
        absolute.forEach(names::add);
        Path resolved = Path.of("/");
        for (int links = 0; !names.isEmpty(); ) {
            Path next = resolved.resolve(names.removeFirst()).normalize();
            try {
                Path target = Files.readSymbolicLink(next);
                if (++links > MAX_LINKS) return absolute;
                List<Path> targetNames = new ArrayList<>();
                target.forEach(targetNames::add);
                targetNames.reversed().forEach(names::addFirst);
                if (target.isAbsolute()) resolved = Path.of("/");
            } catch (IOException notALink) {
                resolved = next;
            }
        }
        return resolved;
    }
}
