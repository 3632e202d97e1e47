package io.quorate.engine.service.extension;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * How a member is set up. It holds no secrets.
 *
 * @param quotaBytes of the state; negative for no quota
 * @param hostNames by which the configuration says that clients reach the member, without ports
 * @param plugins all that are installed
 * @param changedFlags the values that differ from their default, by the name of the flag
 */
public record ServerInfo(
        Path dataDir,
        long quotaBytes,
        Set<String> hostNames,
        List<Plugin> plugins,
        Map<String, String> changedFlags) {
    /** A plugin as {@code etcd plugins} lists it. */
    public record Plugin(String name, String kind, String version, String description) {}
}
