package io.quorate.utl;

import io.quorate.cli.Distribution;

import java.nio.file.Path;
import java.util.Optional;

/**
 * What the tool shares with the server beside it, so that it writes data which that server opens.
 *
 * @param home the folder with {@code bin} and {@code lib}
 */
record Installation(Optional<Path> home, Distribution distribution) {
    /** The tool alone. */
    static final Installation NONE = new Installation(Optional.empty(), Distribution.PLAIN);

    /** The directory with further storage plugins, unless a flag names another. */
    Optional<Path> plugins() {
        return distribution
                .value("plugins-dir")
                .map(Path::of)
                .or(() -> home.map(folder -> folder.resolve("plugins")));
    }
}
