package io.quorate.engine.server.config;

import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_SRV;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_STATE;
import static io.quorate.engine.settings.FeatureSettings.PEER_SKIP_CLIENT_SAN_VERIFICATION;
import static io.quorate.engine.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_HTTP_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.ObservabilitySettings.DISTRIBUTED_TRACING_ADDRESS;
import static io.quorate.engine.settings.ObservabilitySettings.DISTRIBUTED_TRACING_INSTANCE_ID;
import static io.quorate.engine.settings.ObservabilitySettings.DISTRIBUTED_TRACING_SAMPLING_RATE;
import static io.quorate.engine.settings.ObservabilitySettings.DISTRIBUTED_TRACING_SERVICE_NAME;
import static io.quorate.engine.settings.ObservabilitySettings.ENABLE_DISTRIBUTED_TRACING;
import static io.quorate.engine.settings.PluginSettings.MEMBERSHIP_SECRET;
import static io.quorate.engine.settings.PluginSettings.MEMBERSHIP_SECRET_FILE;
import static io.quorate.engine.settings.PluginSettings.PLUGINS;
import static io.quorate.engine.settings.PluginSettings.PLUGINS_DIR;
import static io.quorate.engine.settings.PluginSettings.STORAGE_DECORATOR;
import static io.quorate.engine.settings.PluginSettings.STORAGE_LOG;
import static io.quorate.engine.settings.PluginSettings.STORAGE_SETTING;
import static io.quorate.engine.settings.PluginSettings.STORAGE_STATE;
import static io.quorate.engine.settings.PolicySettings.LIMITS;
import static io.quorate.engine.settings.SecuritySettings.CERT_FILE;
import static io.quorate.engine.settings.SecuritySettings.CIPHER_SUITES;
import static io.quorate.engine.settings.SecuritySettings.CLIENT_CERT_ALLOWED_HOSTNAME;
import static io.quorate.engine.settings.SecuritySettings.CLIENT_CERT_AUTH;
import static io.quorate.engine.settings.SecuritySettings.CLIENT_CERT_FILE;
import static io.quorate.engine.settings.SecuritySettings.CLIENT_CRL_FILE;
import static io.quorate.engine.settings.SecuritySettings.CLIENT_KEY_FILE;
import static io.quorate.engine.settings.SecuritySettings.CLIENT_SKIP_SAN_VERIFICATION;
import static io.quorate.engine.settings.SecuritySettings.KEY_FILE;
import static io.quorate.engine.settings.SecuritySettings.KEY_PASSPHRASE_FILE;
import static io.quorate.engine.settings.SecuritySettings.PEER_AUTO_TLS;
import static io.quorate.engine.settings.SecuritySettings.PEER_CERT_ALLOWED_CN;
import static io.quorate.engine.settings.SecuritySettings.PEER_CERT_ALLOWED_HOSTNAME;
import static io.quorate.engine.settings.SecuritySettings.PEER_CERT_FILE;
import static io.quorate.engine.settings.SecuritySettings.PEER_CLIENT_CERT_AUTH;
import static io.quorate.engine.settings.SecuritySettings.PEER_CLIENT_CERT_FILE;
import static io.quorate.engine.settings.SecuritySettings.PEER_CLIENT_KEY_FILE;
import static io.quorate.engine.settings.SecuritySettings.PEER_CRL_FILE;
import static io.quorate.engine.settings.SecuritySettings.PEER_KEY_FILE;
import static io.quorate.engine.settings.SecuritySettings.PEER_TRUSTED_CA_FILE;
import static io.quorate.engine.settings.SecuritySettings.TLS_MAX_VERSION;
import static io.quorate.engine.settings.SecuritySettings.TLS_MIN_VERSION;
import static io.quorate.engine.settings.SecuritySettings.TRUSTED_CA_FILE;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.Product;
import io.quorate.api.tls.TlsConfig;
import io.quorate.api.tls.TlsPolicy;
import io.quorate.engine.service.policy.RequestLimit;
import io.quorate.engine.service.tracing.TracingConfig;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.Setting;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The configuration of a member: its settings, and the values that several of them determine
 * together. Immutable.
 *
 * <pre>{@code
 * EtcdServer.start(ServerConfig.DEFAULT.with(NAME, "a").with(DATA_DIR, directory));
 * }</pre>
 *
 * <p>A method that combines settings throws {@link ConfigException} if they are invalid.
 */
public record ServerConfig(Configuration settings, Launch launch) {
    /** etcd's defaults, for a member that an application embeds. */
    public static final ServerConfig DEFAULT =
            new ServerConfig(Configuration.DEFAULT, Launch.EMBEDDED);

    /** Returns the value of a setting. */
    public <T> T get(Setting<T> setting) {
        return settings.get(setting);
    }

    /** Returns a copy in which a setting is set; see {@link Configuration#with}. */
    public ServerConfig with(Setting<?> setting, Object value) {
        return new ServerConfig(settings.with(setting, value), launch);
    }

    public Path dataDir() {
        return get(DATA_DIR).orElseGet(() -> Path.of(Product.CURRENT.defaultDataDir(get(NAME))));
    }

    /** Returns the URLs of all client listeners, whether gRPC, HTTP or both. */
    public List<MemberUrl> allClientListenUrls() {
        return Stream.concat(
                        get(LISTEN_CLIENT_URLS).stream(), get(LISTEN_CLIENT_HTTP_URLS).stream())
                .toList();
    }

    /**
     * Returns whether a member without data joins a running cluster instead of bootstrapping one.
     */
    public boolean joinsExistingCluster() {
        return get(INITIAL_CLUSTER_STATE).equals("existing");
    }

    /** Returns how a member without data finds its cluster. */
    public DiscoverySelection discovery() {
        return DiscoverySelection.of(settings);
    }

    public Storage storage() {
        return new Storage(
                get(STORAGE_LOG),
                get(STORAGE_STATE),
                get(STORAGE_SETTING).byPlugin(),
                get(PLUGINS_DIR),
                get(PLUGINS),
                get(STORAGE_DECORATOR));
    }

    /** Returns the protocol versions and cipher suites of client and peer connections. */
    public TlsPolicy tlsPolicy() {
        try {
            return new TlsPolicy(get(TLS_MIN_VERSION), get(TLS_MAX_VERSION), get(CIPHER_SUITES));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Returns the certificates for client connections. */
    public TlsConfig clientTls() {
        return new TlsConfig(
                        get(CERT_FILE),
                        get(KEY_FILE),
                        get(CLIENT_CERT_FILE),
                        get(CLIENT_KEY_FILE),
                        get(TRUSTED_CA_FILE),
                        get(CLIENT_CERT_AUTH),
                        get(CLIENT_CRL_FILE),
                        List.of(),
                        get(CLIENT_CERT_ALLOWED_HOSTNAME),
                        get(CLIENT_SKIP_SAN_VERIFICATION),
                        false)
                .withKeyPassphraseFile(get(KEY_PASSPHRASE_FILE));
    }

    /** Returns the certificates for peer connections. */
    public TlsConfig peerTls() {
        var tls =
                new TlsConfig(
                                get(PEER_CERT_FILE),
                                get(PEER_KEY_FILE),
                                get(PEER_CLIENT_CERT_FILE),
                                get(PEER_CLIENT_KEY_FILE),
                                get(PEER_TRUSTED_CA_FILE),
                                get(PEER_CLIENT_CERT_AUTH),
                                get(PEER_CRL_FILE),
                                get(PEER_CERT_ALLOWED_CN),
                                get(PEER_CERT_ALLOWED_HOSTNAME),
                                get(PEER_SKIP_CLIENT_SAN_VERIFICATION),
                                false)
                        .withKeyPassphraseFile(get(KEY_PASSPHRASE_FILE));
        // Without a dedicated CA, a peer's certificate must at least be valid for the discovery
        // domain.
        boolean verifyDomain = !get(DISCOVERY_SRV).isEmpty() && tls.trustedCa().isEmpty();
        return verifyDomain ? tls.withServerName(get(DISCOVERY_SRV)) : tls;
    }

    /** Returns whether a membership secret is set, as a value or as a file. */
    public boolean hasMembershipSecret() {
        return get(MEMBERSHIP_SECRET_FILE).isPresent() || !get(MEMBERSHIP_SECRET).isEmpty();
    }

    /** Returns whether the membership secret takes the place of peer certificates. */
    public boolean derivesPeerTlsFromSecret() {
        return hasMembershipSecret() && peerTls().isEmpty() && !get(PEER_AUTO_TLS);
    }

    /** Returns whether any peer listener requires TLS. */
    public boolean listensForPeersWithTls() {
        return get(LISTEN_PEER_URLS).stream().anyMatch(MemberUrl::isSecure);
    }

    /** Returns the rate and concurrency limits. */
    public List<RequestLimit> requestLimits() {
        try {
            return get(LIMITS).stream().map(RequestLimit::parse).toList();
        } catch (IllegalArgumentException e) {
            throw new ConfigException("--limits: " + e.getMessage(), e);
        }
    }

    /** Returns the settings of distributed tracing, or empty if it is disabled. */
    public Optional<TracingConfig> tracing() {
        if (!get(ENABLE_DISTRIBUTED_TRACING)) return Optional.empty();
        try {
            return Optional.of(
                    new TracingConfig(
                            get(DISTRIBUTED_TRACING_ADDRESS),
                            get(DISTRIBUTED_TRACING_SERVICE_NAME),
                            get(DISTRIBUTED_TRACING_INSTANCE_ID),
                            get(DISTRIBUTED_TRACING_SAMPLING_RATE)));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * How the process was started. HTTP endpoints expose this, so secrets must be redacted.
     *
     * @param commandLine shown without authentication at {@code /debug/vars}
     * @param changedFlags the values of the flags that differ from their default, by name
     * @param memoryLimitBytes the limit on the process's memory for which the JVM was sized; 0 if
     *     there is none
     * @param embedded whether the member shares its JVM with an application, so that {@code
     *     --memory-limit} is its part of the heap
     */
    public record Launch(
            List<String> commandLine,
            Map<String, String> changedFlags,
            long memoryLimitBytes,
            boolean embedded) {
        /** A member that has no command line. */
        public static final Launch EMBEDDED = new Launch(List.of("etcd"), Map.of(), 0, true);

        public Launch {
            commandLine = List.copyOf(commandLine);
            changedFlags = Map.copyOf(changedFlags);
        }
    }

    /**
     * Storage and plugin settings.
     *
     * @param log the name of the plugin for the Raft log
     * @param state the name of the plugin for the state store
     * @param settings storage settings, by plugin name
     * @param plugins the directory with one subdirectory per additional plugin
     * @param required plugins that must be installed, as {@code name} or {@code name:version}
     * @param decorator the name of the storage decorator. If empty, decorated data is rejected;
     *     {@link #NO_DECORATOR} converts it
     */
    public record Storage(
            String log,
            String state,
            Map<String, Map<String, String>> settings,
            Optional<Path> plugins,
            List<String> required,
            String decorator) {
        /** The decorator name that explicitly removes a member's decorator. */
        public static final String NO_DECORATOR = "none";

        public Storage(
                String log,
                String state,
                Map<String, Map<String, String>> settings,
                Optional<Path> plugins) {
            this(log, state, settings, plugins, List.of(), "");
        }

        public Storage {
            required = List.copyOf(required);
            Map<String, Map<String, String>> copy = new HashMap<>();
            settings.forEach((plugin, values) -> copy.put(plugin, Map.copyOf(values)));
            settings = Map.copyOf(copy);
        }

        /** Uses one plugin, with its default settings, for both the log and the state store. */
        public static Storage of(String plugin) {
            return new Storage(plugin, plugin, Map.of(), Optional.empty());
        }

        /** Names the storage backend for display, such as {@code file}. */
        public String backendName() {
            return log.equals(state) ? state : state + " (log: " + log + ")";
        }
    }
}
