package io.quorate.engine.settings;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.settings.Setting.Trait;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Settings that select and configure plugins. etcd has no equivalents. */
public final class PluginSettings {
    static final Section STORAGE = new Section("Storage and plugins (Quorate)");
    static final Section EXTERNAL_AUTH = new Section("Authentication plugins (Quorate)");
    static final Section ADMISSION = new Section("Admission plugins (Quorate)");

    public static final Setting<String> STORAGE_LOG =
            STORAGE.string("storage-log", "file")
                    .help(
                            "Storage plugin for the Raft log.",
                            "A member with data keeps its plugin if the flag is omitted, and"
                                    + " converts the data if the flag names another.");

    public static final Setting<String> STORAGE_STATE =
            STORAGE.string("storage-state", "file")
                    .help(
                            "Storage plugin for the state store.",
                            "A member with data keeps its plugin if the flag is omitted, and"
                                    + " converts the data if the flag names another.");

    public static final Setting<String> STORAGE_DECORATOR =
            STORAGE.string("storage-decorator", "")
                    .help(
                            "Plugin that wraps the Raft log and the state store, for example encryption.",
                            "A member with data keeps its decorator if the flag is omitted, and converts"
                                    + " the data if the flag names another, or none.");

    public static final Setting<PluginOptions> STORAGE_SETTING =
            STORAGE.pluginOptions("storage-setting")
                    .help(
                            "Setting of a storage plugin, for example"
                                    + " file.log.segment-bytes=1048576. Can be repeated.",
                            "In the configuration file, use a map from plugin name to a map of"
                                    + " settings.");

    public static final Setting<Optional<Path>> PLUGINS_DIR =
            STORAGE.path("plugins-dir")
                    .displayedDefault("plugins in the installation directory")
                    .trait(Trait.APPLIES_BESIDE_FILE)
                    .trait(Trait.REPLACEABLE)
                    .help(
                            "Directory of additional plugins, with one subdirectory of jars per"
                                    + " plugin.");

    public static final Setting<List<String>> PLUGINS =
            STORAGE.list("plugins", SettingType.LIST, "")
                    .trait(Trait.APPLIES_BESIDE_FILE)
                    .help(
                            "Plugins that must be installed for the server to start, for example"
                                    + " rocks:1.0.0.",
                            "The version is optional.");

    public static final Setting<String> CRYPTO_PLUGIN =
            STORAGE.string("crypto-plugin", "jdk")
                    .help(
                            "Plugin that supplies the JCA and JSSE providers, such as conscrypt or fips.");
    public static final Setting<String> TRANSPORT =
            STORAGE.string("transport", "tcp")
                    .help(
                            "Transport plugin for peer traffic: tcp, http2 or rafthttp. With peers"
                                    + " that use another transport or run etcd, the member falls"
                                    + " back to rafthttp.");

    public static final Setting<PluginOptions> TRANSPORT_SETTING =
            STORAGE.pluginOptions("transport-setting")
                    .check((options, config) ->
                            options.requireOnly(
                                    List.of(config.get(TRANSPORT)), "transport", TRANSPORT))
                    .help(
                            "Setting of the transport plugin, for example tcp.idle-timeout=10s. Can"
                                    + " be repeated.",
                            "In the configuration file, use a map from plugin name to a map of"
                                    + " settings.");

    public static final Setting<String> DISCOVERY_PLUGIN =
            STORAGE.string("discovery-plugin", "")
                    .displayedDefault("derived from the discovery flags")
                    .help(
                            "Discovery plugin that resolves the initial cluster membership.",
                            "auto selects automatic membership. The others must stay installed, but"
                                    + " do not run once the data directory is initialized. etcd's"
                                    + " discovery flags select a built-in plugin; for example,"
                                    + " --initial-cluster selects static.");

    public static final Setting<PluginOptions> DISCOVERY_SETTING =
            STORAGE.pluginOptions("discovery-setting")
                    .help(
                            "Setting of the discovery plugin, for example acme.region=eu. Can be"
                                    + " repeated.",
                            "In the configuration file, use a map from plugin name to a map of"
                                    + " settings.");

    public static final Setting<Optional<Path>> MEMBERSHIP_SECRET_FILE =
            STORAGE.path("membership-secret-file")
                    .help(
                            "Path to a file with a random secret that all members share. Without peer"
                                    + " certificates, it encrypts and authenticates https peer URLs.",
                            "At least 32 bytes for https, and otherwise 16; reloaded for every"
                                    + " connection. Automatic membership requires a secret or mutual TLS.");

    public static final Setting<String> MEMBERSHIP_SECRET =
            STORAGE.text("membership-secret", SettingType.PASSWORD, "")
                    .help(
                            "The secret itself, in place of --membership-secret-file.",
                            "Other local users can read a command line, so prefer the file there.");

    public static final Setting<Boolean> PROMOTE_LEARNERS =
            STORAGE.bool("promote-learners", false)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "As the leader, promote each learner that has caught up.",
                            "Read replicas stay learners. Set it on all members.");

    public static final Setting<Boolean> ALLOW_UNAUTHENTICATED_PEERS =
            STORAGE.bool("allow-unauthenticated-peers", false)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Let an embedded member listen for peers beyond loopback without"
                                    + " authenticating them. Anyone who can reach the port can read and change all data.",
                            "The standalone server always allows that, and logs a warning.");

    public static final Setting<String> DISCOVERY_SERVICE_PATH =
            STORAGE.string("discovery-service-path", "")
                    .check(PluginSettings::checkDiscoveryService)
                    .help(
                            "URL path at which to serve a discovery registry for bootstrapping"
                                    + " other clusters, for example /discovery.",
                            "Empty disables the registry. `etcd discovery start` uses /.");

    public static final Setting<String> DISCOVERY_SERVICE_URL =
            STORAGE.string("discovery-service-url", "")
                    .displayedDefault("derived from the request")
                    .help(
                            "Public URL of the discovery registry, used in the responses of its"
                                    + " /new endpoint.");

    public static final Setting<Duration> DISCOVERY_SERVICE_MAX_AGE =
            STORAGE.duration("discovery-service-max-age", "168h")
                    .help("Lifetime of a token in the discovery registry.");

    public static final Setting<Integer> DISCOVERY_SERVICE_RATE =
            STORAGE.smallNumber("discovery-service-rate", SettingType.UNSIGNED, 100)
                    .usedIf(config -> !config.get(DISCOVERY_SERVICE_PATH).isEmpty())
                    .help(
                            "Maximum number of discovery tokens that one client address can create"
                                    + " per hour.");

    public static final Setting<List<String>> SERVICE_PLUGIN =
            STORAGE.list("service-plugin", SettingType.LIST, "")
                    .help(
                            "Names of the service plugins to serve.",
                            "Requires --listen-extension-urls.");

    public static final Setting<PluginOptions> SERVICE_SETTING =
            STORAGE.pluginOptions("service-setting")
                    .check(PluginSettings::checkServiceOptions)
                    .help(
                            "Setting of a service plugin, for example registry.prefix=/services/. Can be repeated.",
                            "In the configuration file, use a map from plugin name to a map of settings.");

    public static final Setting<Duration> SERVICE_TIMEOUT =
            STORAGE.duration("service-timeout", "15s")
                    .require(
                            timeout ->
                                    timeout.isPositive()
                                            && timeout.compareTo(Duration.ofHours(1)) <= 0,
                            "must be positive and at most 1h")
                    .help(
                            "Time after which a request fails if a service plugin has not returned or responded.",
                            "Stalled clients are disconnected after twice this time, and idle ones after four times.");

    public static final Setting<List<MemberUrl>> LISTEN_EXTENSION_URLS =
            STORAGE.urls("listen-extension-urls", "")
                    .check(PluginSettings::checkExtensionUrls)
                    .help(
                            "URLs on which to serve the gRPC services and REST resources of service plugins.",
                            "They use the TLS settings and the authentication of the client URLs. The scheme must be http or https.");

    public static final Setting<List<String>> AUTHENTICATION_PLUGIN =
            EXTERNAL_AUTH
                    .list("authentication-plugin", SettingType.LIST, "")
                    .help(
                            "Comma-separated names of the plugins that authenticate users without a"
                                    + " local account, in the order in which they are asked.",
                            "Cannot be used with --transport=rafthttp.");

    public static final Setting<PluginOptions> AUTHENTICATION_SETTING =
            EXTERNAL_AUTH
                    .pluginOptions("authentication-setting")
                    .check((options, config) ->
                            options.requireOnly(
                                    config.get(AUTHENTICATION_PLUGIN),
                                    "plugin",
                                    AUTHENTICATION_PLUGIN))
                    .help(
                            "Setting of an authentication plugin, for example"
                                    + " ldap.user-attribute=uid. Can be repeated.",
                            "In the configuration file, use a map from plugin name to a map of"
                                    + " settings.");

    public static final Setting<Duration> AUTHENTICATION_TIMEOUT =
            EXTERNAL_AUTH
                    .duration("authentication-timeout", "5s")
                    .usedIf(config -> !config.get(AUTHENTICATION_PLUGIN).isEmpty())
                    .require(PluginSettings::isFromSecondToDay, "must be from 1s to 24h")
                    .help(
                            "Time after which a request is denied if an authentication plugin has"
                                    + " not responded.");

    public static final Setting<Duration> AUTHENTICATION_SESSION_TTL =
            EXTERNAL_AUTH
                    .duration("authentication-session-ttl", "15m0s")
                    .usedIf(config -> !config.get(AUTHENTICATION_PLUGIN).isEmpty())
                    .require(PluginSettings::isFromSecondToDay, "must be from 1s to 24h")
                    .help(
                            "Time after which the credentials of an external user are verified"
                                    + " again, even if the session is in use.",
                            "Limits how long a change in the identity provider can go unnoticed.");

    public static final Setting<List<String>> ADMISSION_PLUGIN =
            ADMISSION
                    .list("admission-plugin", SettingType.LIST, "")
                    .help(
                            "Comma-separated names of the plugins that must accept a write, in the order in which they are asked.",
                            "Set it on every member. Cannot be used with --transport=rafthttp.");

    public static final Setting<PluginOptions> ADMISSION_SETTING =
            ADMISSION
                    .pluginOptions("admission-setting")
                    .check((options, config) ->
                            options.requireOnly(
                                    config.get(ADMISSION_PLUGIN), "plugin", ADMISSION_PLUGIN))
                    .help(
                            "Setting of an admission plugin, for example schema.rules-file=/etc/etcd/rules.json. Can be repeated.",
                            "In the configuration file, use a map from plugin name to a map of settings.");

    public static final Setting<Duration> ADMISSION_TIMEOUT =
            ADMISSION
                    .duration("admission-timeout", "3s")
                    .require(
                            timeout -> timeout.toMillis() >= 1 && timeout.toMillis() <= 60_000,
                            "must be from 1ms to 1m")
                    .help(
                            "Time after which a write fails if an admission plugin has not responded.");

    private PluginSettings() {}

    private static void checkDiscoveryService(String path, Configuration config) {
        if (path.isEmpty()) return;
        if (config.get(DISCOVERY_SERVICE_RATE) < 1
                || config.get(DISCOVERY_SERVICE_MAX_AGE).toSeconds() < 1) {
            throw new ConfigException(
                    "--discovery-service-max-age must be at least 1s, and"
                            + " --discovery-service-rate must be at least 1");
        }
        if (!path.startsWith("/")) {
            throw new ConfigException(
                    "--discovery-service-path \"" + path + "\" must begin with a slash");
        }
    }

    private static void checkServiceOptions(PluginOptions options, Configuration config) {
        for (String name : options.byPlugin().keySet()) {
            if (config.get(SERVICE_PLUGIN).contains(name)) continue;
            throw new ConfigException(
                    "--service-setting refers to the plugin \"%s\", which --service-plugin does not list"
                            .formatted(name));
        }
    }

    private static void checkExtensionUrls(List<MemberUrl> urls, Configuration config) {
        if (urls.isEmpty() != config.get(SERVICE_PLUGIN).isEmpty()) {
            throw new ConfigException(
                    "--service-plugin and --listen-extension-urls must be used together; set both or neither");
        }
        for (MemberUrl url : urls) {
            if (!url.isUnixSocket()) continue;
            throw new ConfigException(
                    "--listen-extension-urls does not support "
                            + url
                            + "; use an http or https URL");
        }
        urls.forEach(Section::requireBindable);
    }

    private static boolean isFromSecondToDay(Duration duration) {
        return duration.toSeconds() >= 1 && duration.compareTo(Duration.ofHours(24)) <= 0;
    }
}
