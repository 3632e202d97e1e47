package io.quorate.server.config;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.AUTO_COMPACTION_MODE;
import static io.quorate.engine.settings.ClusteringSettings.AUTO_COMPACTION_RETENTION;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER;
import static io.quorate.engine.settings.ClusteringSettings.V2_DEPRECATION;
import static io.quorate.engine.settings.FeatureSettings.COMPACTION_BATCH_LIMIT;
import static io.quorate.engine.settings.FeatureSettings.COMPACT_HASH_CHECK_TIME;
import static io.quorate.engine.settings.FeatureSettings.MAX_LEARNERS;
import static io.quorate.engine.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.settings.MemberSettings.ELECTION_TIMEOUT;
import static io.quorate.engine.settings.MemberSettings.FEATURE_GATES;
import static io.quorate.engine.settings.MemberSettings.HEARTBEAT_INTERVAL;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_HTTP_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;
import static io.quorate.engine.settings.MemberSettings.MAX_SNAPSHOTS;
import static io.quorate.engine.settings.MemberSettings.MAX_TXN_OPS;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.MemberSettings.SNAPSHOT_COUNT;
import static io.quorate.engine.settings.MemberSettings.WAL_DIR;
import static io.quorate.engine.settings.ObservabilitySettings.ENABLE_DISTRIBUTED_TRACING;
import static io.quorate.engine.settings.PluginSettings.ADMISSION_SETTING;
import static io.quorate.engine.settings.PluginSettings.ADMISSION_TIMEOUT;
import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_SESSION_TTL;
import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_SETTING;
import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_TIMEOUT;
import static io.quorate.engine.settings.PluginSettings.CRYPTO_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_SERVICE_PATH;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_SERVICE_URL;
import static io.quorate.engine.settings.PluginSettings.LISTEN_EXTENSION_URLS;
import static io.quorate.engine.settings.PluginSettings.PLUGINS_DIR;
import static io.quorate.engine.settings.PluginSettings.SERVICE_SETTING;
import static io.quorate.engine.settings.PluginSettings.SERVICE_TIMEOUT;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT_SETTING;
import static io.quorate.engine.settings.PolicySettings.AUDIT_LOG;
import static io.quorate.engine.settings.PolicySettings.AUDIT_LOG_CALLS;
import static io.quorate.engine.settings.PolicySettings.AUDIT_LOG_ROTATION_CONFIG_JSON;
import static io.quorate.engine.settings.PolicySettings.AUDIT_SETTING;
import static io.quorate.engine.settings.PolicySettings.MEMORY_LIMIT;
import static io.quorate.engine.settings.SecuritySettings.AUTH_TOKEN;
import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;
import static io.quorate.engine.settings.SecuritySettings.SELF_SIGNED_CERT_VALIDITY;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.Product;
import io.quorate.api.common.Redaction;
import io.quorate.engine.auth.Authentication;
import io.quorate.engine.server.config.DiscoverySelection;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.config.ServerConfig.Launch;
import io.quorate.engine.server.plugin.CryptoPlugins;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.FeatureGate;
import io.quorate.engine.settings.LegacySettings;
import io.quorate.engine.settings.ObservabilitySettings;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.Setting.Support;
import io.quorate.engine.settings.SettingType;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Builds a {@link ServerConfig} from flag values. Runs the checks and logs the warnings in etcd's
 * order, so that both report the same error first when a configuration has several. Settings that
 * are not named here are checked last.
 */
public final class ServerConfigFactory {
    private final boolean fromFile;
    private final ConfigLog log;
    private Configuration values;

    ServerConfigFactory(Configuration values, boolean fromFile, ConfigLog log) {
        this.values = values;
        this.fromFile = fromFile;
        this.log = log;
    }

    /**
     * Configures logging, validates the values and builds the configuration.
     *
     * @param fromFile whether the values come from a configuration file rather than from flags and
     *     the environment
     * @param home the installation directory, whose {@code plugins} subdirectory is the default
     *     plugin directory
     * @throws ConfigException if the configuration is invalid; the message is meant for the
     *     operator
     */
    public static ServerConfig build(
            Configuration values, boolean fromFile, Optional<Path> home, ConfigLog log) {
        return new ServerConfigFactory(values, fromFile, log).build(home, List.of("etcd"), false);
    }

    /**
     * Builds the configuration.
     *
     * @param commandLine the arguments to publish at {@code /debug/vars}, with secrets redacted
     * @param embedded whether the member shares its JVM with an application
     */
    ServerConfig build(Optional<Path> home, List<String> commandLine, boolean embedded) {
        log.configure(values);
        values =
                LegacySettings.translateExperimental(
                        values,
                        flag ->
                                log.warn(
                                        "flag is deprecated",
                                        "flag-name",
                                        flag.name(),
                                        "hint",
                                        flag.help()));
        checkAddresses();
        DiscoverySelection.validateFlags(values);
        values.validate(HEARTBEAT_INTERVAL, ELECTION_TIMEOUT, SNAPSHOT_COUNT);
        // As in etcd, a configuration file may set only the listen URLs. With a discovery plugin,
        // ManagedServer makes this check, for a file too.
        if (!fromFile && !mayHaveAutomaticMembership()) {
            DiscoverySelection.requireAdvertisedClientUrls(values);
        }
        values.validate(AUTO_COMPACTION_MODE, COMPACT_HASH_CHECK_TIME, FEATURE_GATES);
        rejectUnsupportedFlags();
        rejectPublishedCredentials();
        warnIfDefaultName();
        config().tlsPolicy();
        warnAboutIgnoredFlags();
        // These are the operator's values. The following steps set others.
        Map<String, String> changedFlags = changedFlags();
        advertiseDefaultHost();
        if (values.get(DATA_DIR).isEmpty() && !embedded) {
            log.warn(
                    "'data-dir' was empty; using default",
                    "data-dir",
                    Product.CURRENT.defaultDataDir(values.get(NAME)));
        }
        values.validate(WAL_DIR);
        config().discovery();
        values.validate(
                MAX_REQUEST_BYTES, MAX_TXN_OPS, AUTO_COMPACTION_RETENTION, COMPACTION_BATCH_LIMIT);
        selectPluginsDirectory(home);
        installCryptography(embedded);
        values.validate(TRANSPORT_SETTING, MAX_LEARNERS);
        values.validate(
                SERVICE_SETTING, LISTEN_EXTENSION_URLS, SERVICE_TIMEOUT, DISCOVERY_SERVICE_PATH);
        checkSecurity();
        long processLimit = embedded ? 0 : memoryLimitBytes();
        var launch = new Launch(commandLine, changedFlags, processLimit, embedded);
        checkPolicies();
        values.validateAll();
        return new ServerConfig(values, launch);
    }

    /** Returns the values so far as a configuration, whose methods check what they combine. */
    private ServerConfig config() {
        return new ServerConfig(values, Launch.EMBEDDED);
    }

    private void checkAddresses() {
        values.validate(
                LISTEN_PEER_URLS,
                LISTEN_CLIENT_URLS,
                LISTEN_CLIENT_HTTP_URLS,
                INITIAL_ADVERTISE_PEER_URLS,
                ADVERTISE_CLIENT_URLS);
        if (values.get(LISTEN_CLIENT_URLS).isEmpty() && !values.hasValue(ADVERTISE_CLIENT_URLS)) {
            values = values.with(ADVERTISE_CLIENT_URLS, SettingType.NO_URLS);
        }
    }

    /** Rejects non-default values for etcd flags that this release does not implement. */
    private void rejectUnsupportedFlags() {
        for (Setting<?> flag : values.explicitSettings()) {
            if (flag.support() != Support.DEFAULT_ONLY || !isChanged(flag)) continue;
            String defaultValue =
                    flag.displayedDefault().isEmpty() ? "empty" : flag.displayedDefault();
            throw new ConfigException(
                    "flag %s supports only its default (%s). %s"
                            .formatted(flag, defaultValue, flag.note()));
        }
    }

    /**
     * Rejects credentials in URLs that are published to clients, for example in the member list.
     */
    private void rejectPublishedCredentials() {
        for (Setting<?> flag :
                List.of(
                        ADVERTISE_CLIENT_URLS,
                        INITIAL_ADVERTISE_PEER_URLS,
                        INITIAL_CLUSTER,
                        DISCOVERY_SERVICE_URL)) {
            String text = values.text(flag);
            if (Redaction.maskUrlCredentials(text).equals(text)) continue;
            throw new ConfigException(
                    flag + " is published to clients; remove the user name and password from it");
        }
    }

    /** Only the discovery plugin can tell, and it is loaded when the server starts. */
    private boolean mayHaveAutomaticMembership() {
        return !values.text(DISCOVERY_PLUGIN).isEmpty();
    }

    private void warnIfDefaultName() {
        if (isChanged(NAME) || mayHaveAutomaticMembership()) return;
        log.warn(
                "it isn't recommended to use default name, please set a value for --name. Note that"
                        + " etcd might run into issue when multiple members have the same default"
                        + " name",
                "name",
                values.get(NAME));
    }

    private void warnAboutIgnoredFlags() {
        for (FeatureGate gate : FeatureGate.WITHOUT_EFFECT) {
            if (values.get(FEATURE_GATES).contains(gate) == gate.isEnabledByDefault()) continue;
            log.warn("feature gate has no effect in this release", "feature-gate", gate.toString());
        }
        if (values.isSet(MAX_SNAPSHOTS)) {
            log.warn("--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.");
        }
        if (values.isSet(V2_DEPRECATION)) {
            log.warn(
                    "--v2-deprecation is deprecated and scheduled for removal in v3.8. The default"
                            + " value is enforced, ignoring user input.");
        }
        for (Setting<?> flag : values.explicitSettings()) {
            if (flag.type() == SettingType.IGNORED) {
                log.warn("flag is no longer supported - ignoring", "flag-name", flag.name());
            } else if (flag.support() == Support.NO_EFFECT && isChanged(flag)) {
                log.warn(
                        "flag has no effect in this release",
                        "flag-name",
                        flag.name(),
                        "reason",
                        flag.note());
            }
        }
    }

    private boolean isChanged(Setting<?> flag) {
        return !flag.isDefault(values.text(flag));
    }

    /** Returns the flags that differ from their default, as HTTP extensions may display them. */
    private Map<String, String> changedFlags() {
        Map<String, String> changed = new HashMap<>();
        for (Setting<?> flag : values.explicitSettings()) {
            if (!isChanged(flag)) continue;
            changed.put(
                    flag.name(),
                    flag.type() == SettingType.SETTINGS
                            ? values.get(flag).toString()
                            : flag.redactForHttp(values.text(flag)));
        }
        return changed;
    }

    /**
     * Replaces default advertised URLs with the default-route address if the member listens on
     * 0.0.0.0, because other hosts cannot reach localhost.
     */
    private void advertiseDefaultHost() {
        boolean replacePeerUrls = isUnreachable(INITIAL_ADVERTISE_PEER_URLS, LISTEN_PEER_URLS);
        boolean replaceClientUrls = isUnreachable(ADVERTISE_CLIENT_URLS, LISTEN_CLIENT_URLS);
        if (!replacePeerUrls && !replaceClientUrls) return;
        Optional<String> host = DefaultHost.detect();
        if (host.isEmpty()) {
            log.info("failed to detect default host");
            return;
        }
        log.info("detected default host for advertise", "host", host.get());
        if (replacePeerUrls) advertise(INITIAL_ADVERTISE_PEER_URLS, host.get(), LISTEN_PEER_URLS);
        if (replaceClientUrls) advertise(ADVERTISE_CLIENT_URLS, host.get(), LISTEN_CLIENT_URLS);
    }

    private boolean isUnreachable(
            Setting<List<MemberUrl>> advertised, Setting<List<MemberUrl>> listen) {
        return MemberUrl.toStrings(values.get(advertised))
                        .equals(List.of(advertised.defaultValue()))
                && !values.get(listen).isEmpty()
                && values.get(listen).getFirst().host().equals("0.0.0.0");
    }

    private void advertise(Setting<?> advertised, String host, Setting<List<MemberUrl>> listen) {
        values =
                values.with(
                        advertised,
                        MemberUrl.of("http", host, values.get(listen).getFirst().port()));
    }

    /** The default plugin directory may be absent, but an explicit one must exist. */
    private void selectPluginsDirectory(Optional<Path> home) {
        Optional<Path> explicitPath = values.get(PLUGINS_DIR);
        if (explicitPath.isEmpty()) {
            if (home.isPresent()) values = values.with(PLUGINS_DIR, home.get().resolve("plugins"));
        } else if (!Files.isDirectory(explicitPath.get())) {
            throw new ConfigException(
                    "--plugins-dir=" + explicitPath.get() + " is not a directory");
        }
    }

    /** Must precede {@link #checkSecurity}, which parses the keys for tokens. */
    private void installCryptography(boolean embedded) {
        if (embedded && isChanged(CRYPTO_PLUGIN)) {
            throw new ConfigException(
                    "an embedded member uses the security providers of its application; remove --crypto-plugin, and register them with Security.insertProviderAt");
        }
        CryptoPlugins.install(values.get(CRYPTO_PLUGIN), values.get(PLUGINS_DIR));
    }

    private void checkSecurity() {
        for (Setting<?> flag : values.explicitSettings()) {
            if (!flag.has(Setting.Trait.NEVER_EMPTY) || values.hasValue(flag)) continue;
            throw new ConfigException(flag + " is empty; give it a value, or remove it");
        }
        if (fromFile && values.get(SELF_SIGNED_CERT_VALIDITY) == 0) {
            values = values.with(SELF_SIGNED_CERT_VALIDITY, 1);
        }
        config().clientTls();
        config().peerTls();
        // No value is set after this, so key files, which may be pipes, are read only once.
        Authentication.checkKeys(values.get(AUTH_TOKEN));
        values.validate(
                BCRYPT_COST,
                AUTHENTICATION_SETTING,
                AUTHENTICATION_TIMEOUT,
                AUTHENTICATION_SESSION_TTL);
    }

    /**
     * Returns the memory limit for which {@code bin/etcd} has sized the JVM, or 0 if there is none.
     */
    private long memoryLimitBytes() {
        long appliedBytes = Long.getLong("quorate.memory.limit", 0);
        long configuredBytes = values.get(MEMORY_LIMIT);
        if (configuredBytes > 0 && (appliedBytes == 0 || appliedBytes > configuredBytes)) {
            throw new ConfigException(
                    "the JVM was not sized for --memory-limit; start the server with bin/etcd. A"
                            + " configuration file that sets the limit must be a regular file in"
                            + " UTF-8, not a pipe");
        }
        return appliedBytes;
    }

    private void checkPolicies() {
        values.validate(AUDIT_LOG_CALLS, AUDIT_LOG, AUDIT_LOG_ROTATION_CONFIG_JSON, AUDIT_SETTING);
        config().requestLimits();
        values.validate(ADMISSION_SETTING, ADMISSION_TIMEOUT);
        if (!values.isSet(ENABLE_DISTRIBUTED_TRACING)) warnAboutUnusedTracingFlags();
        config().tracing();
    }

    private void warnAboutUnusedTracingFlags() {
        List<String> unused =
                ObservabilitySettings.TRACING.settings().stream()
                        .filter(values::hasValue)
                        .map(Setting::name)
                        .toList();
        if (unused.isEmpty()) return;
        log.warn(
                "tracing flags have no effect; add --enable-distributed-tracing, or remove them",
                "flag-names",
                unused);
    }
}
