package io.quorate.engine.server;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.PluginSettings.PLUGINS_DIR;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.server.automation.AutomationConfig;
import io.quorate.engine.server.bootstrap.InitialMembership;
import io.quorate.engine.server.bootstrap.MembershipDiscovery;
import io.quorate.engine.server.config.DiscoverySelection;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.MembershipSource;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The members of the cluster that a restore creates.
 *
 * @param localName the name of the restored member in {@code initialCluster}
 * @param localPeerUrls its peer URLs, comma-separated
 * @param initialCluster all members, as for {@code --initial-cluster}
 * @param token distinguishes clusters with the same URLs
 */
public record RestoredCluster(
        String localName, String localPeerUrls, String initialCluster, String token) {
    /**
     * Asks the configured discovery plugin, which may block until all members have asked.
     *
     * @throws ConfigException if it fails, or its result does not include this member
     */
    public static RestoredCluster discover(ServerConfig config) {
        PluginRegistry plugins = PluginRegistry.load(config.get(PLUGINS_DIR));
        Optional<MembershipSource> source =
                config.discovery().plugin().equals(DiscoverySelection.STATIC)
                        ? Optional.empty()
                        : MembershipDiscovery.openSource(
                                AutomationConfig.withName(config), plugins);
        if (source.isPresent()) return desired(source.get(), config.get(INITIAL_CLUSTER_TOKEN));
        InitialMembership membership = MembershipDiscovery.discover(config, plugins, true);
        return new RestoredCluster(
                membership.localName(),
                String.join(",", membership.localPeerUrls()),
                membership.toString(),
                membership.token());
    }

    /** The names are placeholders, which each member replaces when it starts. */
    private static RestoredCluster desired(MembershipSource source, String token) {
        try {
            List<String> urls = source.desired().desiredUrls();
            String localUrl = source.localPeerUrl();
            if (!urls.contains(localUrl)) {
                throw new ConfigException(
                        "%s is not among the %d desired members; restore only those"
                                .formatted(localUrl, urls.size()));
            }
            String members =
                    urls.stream()
                            .map(url -> placeholderName(url) + "=" + url)
                            .collect(Collectors.joining(","));
            return new RestoredCluster(placeholderName(localUrl), localUrl, members, token);
        } catch (DiscoveryException e) {
            throw new ConfigException(e.getMessage(), e);
        }
    }

    private static String placeholderName(String peerUrl) {
        return MemberUrl.parse(peerUrl).hostPort();
    }
}
