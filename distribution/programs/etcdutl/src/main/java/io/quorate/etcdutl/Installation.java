package io.quorate.etcdutl;

import io.quorate.cli.system.DistributionConfig;

import java.nio.file.Path;
import java.util.Optional;

/**
 * What the tool shares with the server beside it, so that it writes data which that server opens.
 *
 * @param home the folder with {@code bin} and {@code lib}
 */
record Installation(Optional<Path> home, DistributionConfig distribution) {
    /** The tool alone. */
    static final Installation NONE = new Installation(Optional.empty(), DistributionConfig.EMPTY);

    /** The directory with further storage plugins, unless a flag names another. */
    Optional<Path> pluginsDirectory() {
        return distribution
                .value("plugins-dir")
                .map(Path::of)
                .or(() -> home.map(directory -> directory.resolve("plugins")));
    }
}
