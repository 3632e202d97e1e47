package io.quorate.engine.server.network;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.ENABLE_GRPC_GATEWAY;
import static io.quorate.engine.settings.MemberSettings.ENABLE_V2;
import static io.quorate.engine.settings.PolicySettings.ENABLE_CONSOLE;
import static io.quorate.engine.settings.SecuritySettings.CORS;
import static io.quorate.engine.settings.SecuritySettings.HOST_WHITELIST;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.server.filter.BrowserFilter;
import io.quorate.api.optional.OptionalModules;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginOrigin;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.support.ConfigurationReport;
import io.quorate.engine.service.extension.ExtensionHost;
import io.quorate.engine.service.extension.HttpExtension;
import io.quorate.engine.service.support.ServerInfo;
import io.quorate.engine.settings.MemberSettings;

import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The HTTP extensions that are installed and enabled. Immutable. */
public final class HttpExtensions {
    private final ServerConfig config;
    private final PluginRegistry plugins;
    private final Collection<HttpExtension> enabledExtensions;

    /**
     * Discovers the extensions without opening them.
     *
     * @throws ConfigException if an explicitly enabled extension is missing, or if one is installed
     *     twice
     */
    public HttpExtensions(ServerConfig config, PluginRegistry plugins) {
        this.config = config;
        this.plugins = plugins;
        this.enabledExtensions =
                selectEnabled(
                        ServiceLoader.load(
                                HttpExtension.class, HttpExtensions.class.getClassLoader()),
                        explicitChoices());
    }

    /**
     * Returns, by extension name, true to require an extension and false to disable it. An
     * extension is required only if its flag is set explicitly, because a custom build may omit an
     * extension that is enabled by default.
     */
    private Map<String, Boolean> explicitChoices() {
        Map<String, Boolean> enabledByName = new TreeMap<>();
        Map.of("console", ENABLE_CONSOLE, "v2", ENABLE_V2)
                .forEach((name, setting) -> {
                    if (config.settings().isSet(setting)) {
                        enabledByName.put(name, config.get(setting));
                    } else if (!config.get(setting) || !config.get(ENABLE_GRPC_GATEWAY)) {
                        // Without its gateway, etcd serves no data over HTTP.
                        enabledByName.put(name, false);
                    }
                });
        return enabledByName;
    }

    static Collection<HttpExtension> selectEnabled(
            Iterable<HttpExtension> installed, Map<String, Boolean> enabledByName) {
        Map<String, HttpExtension> byName = new TreeMap<>();
        for (HttpExtension extension : installed) {
            HttpExtension duplicate = byName.put(extension.name(), extension);
            if (duplicate == null) continue;
            throw new ConfigException(
                    "HTTP extension \"%s\" is installed twice, in %s and in %s; remove one of them"
                            .formatted(extension.name(), location(duplicate), location(extension)));
        }
        enabledByName.forEach((name, isEnabled) -> {
            if (!isEnabled) {
                byName.remove(name);
            } else if (!byName.containsKey(name)) {
                throw OptionalModules.missing("engine/" + name, "--enable-" + name);
            }
        });
        return byName.values();
    }

    private static String location(HttpExtension extension) {
        return PluginOrigin.of(extension.getClass()).location();
    }

    /** Opens the extensions, each behind the host allowlist and the CORS policy. */
    HttpHandler open(ExtensionHost host) {
        HttpHandler combinedHandler = HttpHandler.NONE;
        for (HttpExtension extension : enabledExtensions) {
            BrowserFilter filter =
                    extension.allowsCors()
                            ? new BrowserFilter(
                                    config.get(HOST_WHITELIST), config.get(CORS), hostNames())
                            : BrowserFilter.sameOriginOnly(config.get(HOST_WHITELIST), hostNames());
            boolean explicit = explicitChoices().containsKey(extension.name());
            HttpHandler handler = explicit ? extension.openEagerly(host) : extension.open(host);
            combinedHandler = filter.protect(handler).orElse(combinedHandler);
        }
        return combinedHandler;
    }

    /** Returns the configured names by which clients reach the member, without ports. */
    Set<String> hostNames() {
        Set<String> names = new HashSet<>(config.get(HOST_WHITELIST));
        names.remove("*");
        for (MemberUrl url : config.get(ADVERTISE_CLIENT_URLS)) names.add(url.host());
        return Set.copyOf(names);
    }

    /** Returns the server information that extensions may display. */
    public ServerInfo serverInfo() {
        return new ServerInfo(
                config.dataDir(),
                MemberSettings.effectiveQuotaBytes(config.settings()),
                hostNames(),
                plugins.list().stream().map(HttpExtensions::toPluginInfo).toList(),
                new ConfigurationReport(config, plugins).changedFlags(),
                config.storage().backendName(),
                enabledExtensions.stream()
                        .map(HttpExtension::name)
                        .collect(Collectors.toUnmodifiableSet()));
    }

    private static ServerInfo.Plugin toPluginInfo(PluginRegistry.PluginInfo plugin) {
        return new ServerInfo.Plugin(
                plugin.name(), plugin.kind(), plugin.version(), plugin.description());
    }
}
