package io.quorate.etcdutl;

import io.quorate.cli.system.DistributionConfig;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The installation that etcdutl shares with the server, so that it writes data that this server can
 * open.
 *
 * @param home the directory that contains {@code bin} and {@code lib}
 */
record Installation(Optional<Path> home, DistributionConfig distribution) {
    /** No installation: no plugins directory and no distribution defaults. */
    static final Installation NONE = new Installation(Optional.empty(), DistributionConfig.EMPTY);

    /** Returns the default directory of additional storage plugins. */
    Optional<Path> pluginsDirectory() {
        return distribution.pluginsDirectory(home);
    }
}
