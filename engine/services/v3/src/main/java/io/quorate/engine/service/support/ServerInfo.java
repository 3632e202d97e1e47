package io.quorate.engine.service.support;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Describes the configuration of a member. Contains no secrets.
 *
 * @param quotaBytes the storage quota; negative if there is none
 * @param hostNames the configured host names by which clients reach the member, without ports
 * @param plugins all installed plugins
 * @param changedFlags the non-default flag values, by flag name
 * @param backend the name of the storage backend
 * @param extensions the names of the enabled HTTP extensions
 */
public record ServerInfo(
        Path dataDir,
        long quotaBytes,
        Set<String> hostNames,
        List<Plugin> plugins,
        Map<String, String> changedFlags,
        String backend,
        Set<String> extensions) {
    /** A plugin, as listed by {@code etcd plugins}. */
    public record Plugin(String name, String kind, String version, String description) {}
}
