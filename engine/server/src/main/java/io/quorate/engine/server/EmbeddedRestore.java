package io.quorate.engine.server;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.MemberSettings.WAL_DIR;
import static io.quorate.engine.settings.PluginSettings.PLUGINS_DIR;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.FileErrors;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.server.automation.AutomationConfig;
import io.quorate.engine.server.bootstrap.MembershipDiscovery;
import io.quorate.engine.server.config.DiscoverySelection;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.offline.RestoredMember;
import io.quorate.engine.server.offline.SnapshotRestore;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.process.ResourceLimits;
import io.quorate.engine.server.storage.StagedDataDirectory;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.MembershipSource;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Runs a {@link SnapshotRestore} for the member that a configuration describes. */
public final class EmbeddedRestore {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    /** The members of the new cluster with their peer URLs, and which of them is restored. */
    private record Members(Map<String, List<String>> peerUrls, String localName) {
        String initialCluster() {
            return peerUrls.entrySet().stream()
                    .flatMap(each -> each.getValue().stream().map(url -> each.getKey() + "=" + url))
                    .collect(Collectors.joining(","));
        }
    }

    private EmbeddedRestore() {}

    /**
     * Creates the data directory, and blocks until it is durable.
     *
     * @param tokenSuffix is appended to the cluster token, and so changes the IDs
     * @throws ConfigException if the members are unknown, or the file or a directory is unsuitable
     * @throws StorageException if the file is corrupt, or a store cannot be written
     */
    public static void run(ServerConfig config, Path snapshot, String tokenSuffix) {
        try (MemberScope scope = ResourceLimits.scopeOf(config)) {
            var _ = scope.start(() -> restore(config, snapshot, tokenSuffix));
        }
    }

    private static RestoredMember restore(ServerConfig config, Path snapshot, String tokenSuffix) {
        Members members = membersOf(config, PluginRegistry.load(config.get(PLUGINS_DIR)));
        requireNoData(config);
        try {
            requireSnapshot(snapshot);
            var member =
                    new RestoredMember(
                            OptionalLong.empty(),
                            members.localName,
                            String.join(",", members.peerUrls.get(members.localName)),
                            members.initialCluster(),
                            config.get(INITIAL_CLUSTER_TOKEN) + tokenSuffix,
                            config.dataDir(),
                            config.get(WAL_DIR),
                            config.storage());
            var _ =
                    SnapshotRestore.run(
                            new SnapshotRestore.Request(snapshot, false, member),
                            (message, fields) ->
                                    LOG.log(System.Logger.Level.INFO, message, fields));
            return member;
        } catch (IOException e) {
            throw new ConfigException("cannot read " + snapshot + ": " + FileErrors.reason(e), e);
        }
    }

    /** Unlike the message of {@code etcdutl}, this one names the next step. */
    private static void requireNoData(ServerConfig config) {
        if (StagedDataDirectory.isIncomplete(config.dataDir())) return;
        StagedDataDirectory.findNonEmptyTarget(config.dataDir(), config.get(WAL_DIR))
                .ifPresent(directory -> {
                    throw new ConfigException(
                            directory
                                    + " is not empty; stop the member, and move that directory elsewhere");
                });
    }

    private static void requireSnapshot(Path snapshot) throws IOException {
        if (Files.isDirectory(snapshot) || Files.size(snapshot) == 0) throw notASnapshot(snapshot);
        try (BoltFile file = BoltFile.open(snapshot)) {
            if (file.storedDigest().isEmpty()) throw notASnapshot(snapshot);
        }
    }

    private static ConfigException notASnapshot(Path path) {
        return new ConfigException(
                path + " is not a complete snapshot; use a file that saveSnapshot has written");
    }

    private static Members membersOf(ServerConfig config, PluginRegistry plugins) {
        if (config.discovery().plugin().equals(DiscoverySelection.STATIC)) {
            return new Members(
                    MembershipDiscovery.discover(config, plugins, true).peerUrlsByName(),
                    config.get(NAME));
        }
        return MembershipDiscovery.openSource(AutomationConfig.withName(config), plugins)
                .map(EmbeddedRestore::desiredMembers)
                .orElseThrow(() ->
                        new ConfigException(
                                "a restore cannot discover the members; list them all in --initial-cluster instead"));
    }

    /** The names are placeholders, which each member replaces when it starts. */
    private static Members desiredMembers(MembershipSource source) {
        try {
            List<String> urls = source.desired().desiredUrls();
            String localUrl = source.localPeerUrl();
            if (!urls.contains(localUrl)) {
                throw new ConfigException(
                        "%s is not among the %d desired members; restore only those"
                                .formatted(localUrl, urls.size()));
            }
            Map<String, List<String>> peerUrls = new TreeMap<>();
            urls.forEach(url -> peerUrls.put(placeholderName(url), List.of(url)));
            return new Members(peerUrls, placeholderName(localUrl));
        } catch (DiscoveryException e) {
            throw new ConfigException(e.getMessage(), e);
        }
    }

    private static String placeholderName(String peerUrl) {
        return MemberUrl.parse(peerUrl).hostPort();
    }
}
