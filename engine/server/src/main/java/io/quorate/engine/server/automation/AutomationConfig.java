package io.quorate.engine.server.automation;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.MemberSettings.WAL_DIR;
import static io.quorate.engine.settings.PluginSettings.MEMBERSHIP_SECRET_FILE;
import static io.quorate.engine.settings.PluginSettings.STORAGE_DECORATOR;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.storage.Stores;
import io.quorate.engine.settings.Setting;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Checks the configuration that all members share, and completes it for one of them. The methods
 * throw {@link ConfigException} if it is unsuitable.
 */
public final class AutomationConfig {
    private AutomationConfig() {}

    /** Names the member after the first label of the host name, unless it has a name. */
    public static ServerConfig withName(ServerConfig config) {
        if (!NAME.isDefault(config.get(NAME))) return config;
        try {
            // Unlike getLocalHost, this works while the name is not in DNS.
            Path file = Path.of("/proc/sys/kernel/hostname");
            String host =
                    Files.exists(file)
                            ? Files.readString(file).strip()
                            : InetAddress.getLocalHost().getHostName();
            return config.with(NAME, host.replaceFirst("\\..*", ""));
        } catch (IOException e) {
            throw new ConfigException("cannot determine the host name; set --name", e);
        }
    }

    /** Advertises a peer URL, and its host for clients unless client URLs are configured. */
    public static ServerConfig withPeerUrl(ServerConfig config, MemberUrl url) {
        if (isSetByOperator(config, INITIAL_ADVERTISE_PEER_URLS)
                && !config.get(INITIAL_ADVERTISE_PEER_URLS).equals(List.of(url))) {
            throw new ConfigException(
                    "the discovery plugin gives this member the peer URL %s; remove %s"
                            .formatted(url, INITIAL_ADVERTISE_PEER_URLS));
        }
        if (!config.hasMembershipSecret() && !usesMutualTls(config, url)) {
            throw new ConfigException(
                    "automatic membership must authenticate new members; use https peer URLs with"
                            + " --peer-trusted-ca-file and --peer-client-cert-auth, or set "
                            + MEMBERSHIP_SECRET_FILE);
        }
        ServerConfig result = config.with(INITIAL_ADVERTISE_PEER_URLS, url);
        if (isSetByOperator(config, ADVERTISE_CLIENT_URLS)) return result;
        if (config.get(LISTEN_CLIENT_URLS).isEmpty()) return result;
        MemberUrl listen = config.get(LISTEN_CLIENT_URLS).getFirst();
        return result.with(
                ADVERTISE_CLIENT_URLS,
                listen.isUnixSocket()
                        ? listen
                        : MemberUrl.of(listen.scheme(), url.host(), listen.port()));
    }

    private static boolean usesMutualTls(ServerConfig config, MemberUrl url) {
        return url.isSecure()
                && config.get(LISTEN_PEER_URLS).stream().allMatch(MemberUrl::isSecure)
                && config.peerTls().trustedCa().isPresent()
                && config.peerTls().clientCertAuth();
    }

    private static boolean isSetByOperator(ServerConfig config, Setting<?> setting) {
        return config.launch().changedFlags().containsKey(setting.name());
    }

    /** Requires all data to be durable and in one directory, which can be moved atomically. */
    public static void checkStorage(ServerConfig config, PluginRegistry plugins) {
        if (config.get(WAL_DIR).isPresent()) {
            throw new ConfigException(
                    "automatic membership does not support --wal-dir; keep the log in --data-dir");
        }
        if (!Stores.isDurable(config.storage(), plugins)) {
            throw new ConfigException(
                    "automatic membership needs durable storage; choose a storage plugin such as file");
        }
    }

    /**
     * Returns the flags that a member remembers in its data directory, and a replacement must keep.
     */
    public static Map<String, String> clusterFlags(ServerConfig config) {
        String decorator = config.get(STORAGE_DECORATOR);
        return Map.of(
                TRANSPORT.name(),
                config.get(TRANSPORT),
                STORAGE_DECORATOR.name(),
                decorator.equals(ServerConfig.Storage.NO_DECORATOR) ? "" : decorator);
    }

    /**
     * Refuses a new member that would drop the transport or the storage decorator of a peer only
     * because a flag is omitted.
     *
     * @param peerValues returns the peers' values of one of the {@link #clusterFlags}, by URL
     */
    public static void checkClusterFlags(
            ServerConfig config, Function<String, Map<String, String>> peerValues) {
        for (Setting<String> flag : List.of(STORAGE_DECORATOR, TRANSPORT)) {
            if (config.settings().hasValue(flag)) continue;
            peerValues
                    .apply(flag.name())
                    .forEach((url, value) -> {
                        if (value.isEmpty() || value.equals(config.get(flag))) return;
                        throw new ConfigException(
                                "the member at %s uses --%s=%s, but this new member would not; add that flag with the settings of its plugin, or choose otherwise with --%2$s=%4$s"
                                        .formatted(
                                                url,
                                                flag.name(),
                                                value,
                                                flag == TRANSPORT
                                                        ? config.get(flag)
                                                        : ServerConfig.Storage.NO_DECORATOR));
                    });
        }
    }
}
