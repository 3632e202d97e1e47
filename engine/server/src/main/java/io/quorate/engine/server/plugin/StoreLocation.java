package io.quorate.engine.server.plugin;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.ConfigException;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Checks that a {@code file} backup or witness would not be lost with the member's data. */
final class StoreLocation {
    /** A network mount that hangs must not prevent the member from starting. */
    private static final long TIMEOUT_SECONDS = 2;

    /** The limit of Linux, which also ends a cycle. */
    private static final int MAX_LINKS = 40;

    private StoreLocation() {}

    /**
     * Checks the URL of a store. None of the directories needs to exist.
     *
     * @param kind {@code backup} or {@code witness}
     * @throws ConfigException if it is in one of the directories, by name or through symbolic links
     */
    static void requireOutside(String kind, URI url, List<Path> memberDirectories) {
        if (!"file".equalsIgnoreCase(url.getScheme())) return;
        Path store;
        try {
            // Unlike Path.of, File accepts the slash before a drive letter.
            store = new File("/", url.getPath()).toPath().toAbsolutePath();
        } catch (InvalidPathException e) {
            return; // The store reports it.
        }
        Path resolved =
                CompletableFuture.supplyAsync(
                                () -> resolveLinks(store),
                                Thread.ofPlatform().daemon().name(kind + "-location")::start)
                        .completeOnTimeout(store.normalize(), TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .join();
        for (Path directory : memberDirectories) {
            Path absolute = directory.toAbsolutePath();
            if (store.normalize().startsWith(absolute.normalize())
                    || resolved.startsWith(resolveLinks(absolute))) {
                throw new ConfigException(
                        "the %s URL %s is inside the member's data in %s, and would be lost or deleted with it; choose a directory outside --data-dir and --wal-dir, preferably on another machine"
                                .formatted(kind, url, absolute));
            }
        }
    }

    /** Unlike {@link Path#toRealPath}, this also follows links whose targets do not exist yet. */
    private static Path resolveLinks(Path absolute) {
        Deque<Path> names = new ArrayDeque<>();
        absolute.forEach(names::add);
        Path resolved = requireNonNull(absolute.getRoot());
        for (int links = 0; !names.isEmpty(); ) {
            Path next = resolved.resolve(names.removeFirst()).normalize();
            try {
                Path target = Files.readSymbolicLink(next);
                if (++links > MAX_LINKS) return absolute;
                List<Path> targetNames = new ArrayList<>();
                target.forEach(targetNames::add);
                targetNames.reversed().forEach(names::addFirst);
                if (target.isAbsolute()) resolved = requireNonNull(target.getRoot());
            } catch (IOException notALink) {
                resolved = next;
            }
        }
        return resolved;
    }
}
