package io.quorate.engine.server.network;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.server.ConfigException;
import io.quorate.api.http.server.filter.CorsFilter;
import io.quorate.api.http.server.filter.FilteredHttpHandler;
import io.quorate.api.http.server.filter.HostAllowlistFilter;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginOrigin;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.service.extension.ExtensionHost;
import io.quorate.engine.service.extension.HttpExtension;
import io.quorate.engine.service.extension.ServerInfo;

import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;

/** The front ends that are installed and not switched off. Immutable. */
public final class HttpExtensions {
    private final ServerConfig config;
    private final PluginRegistry plugins;
    private final Collection<HttpExtension> enabled;

    /**
     * Looks for them, and opens none.
     *
     * @throws ConfigException for one that is asked for and missing, or that is there twice
     */
    public HttpExtensions(ServerConfig config, PluginRegistry plugins) {
        this.config = config;
        this.plugins = plugins;
        this.enabled =
                select(
                        ServiceLoader.load(
                                HttpExtension.class, HttpExtensions.class.getClassLoader()),
                        config.http().extensions().enabled());
    }

    static Collection<HttpExtension> select(
            Iterable<HttpExtension> installed, Map<String, Boolean> switches) {
        Map<String, HttpExtension> byName = new TreeMap<>();
        for (HttpExtension extension : installed) {
            HttpExtension other = byName.put(extension.name(), extension);
            if (other == null) continue;
            throw new ConfigException(
                    "the front end \"%s\" is in %s and in %s; remove one of them"
                            .formatted(extension.name(), location(other), location(extension)));
        }
        switches.forEach((name, isEnabled) -> {
            if (!isEnabled) {
                byName.remove(name);
            } else if (!byName.containsKey(name)) {
                throw new ConfigException(
                        "--enable-%s is set, but this build is without quorate-engine-%s;"
                                        .formatted(name, name)
                                + " leave the flag out, or use the whole distribution");
            }
        });
        return byName.values();
    }

    private static String location(HttpExtension extension) {
        return PluginOrigin.of(extension.getClass()).location();
    }

    /** Opens them, each behind the rules for host names and origins. */
    HttpHandler open(ExtensionHost host) {
        HostAllowlistFilter hosts = new HostAllowlistFilter(config.http().hostWhitelist());
        HttpHandler combined = HttpHandler.NONE;
        for (HttpExtension extension : enabled) {
            CorsFilter cors =
                    extension.allowsCors()
                            ? new CorsFilter(config.http().corsOrigins(), hostNames())
                            : CorsFilter.sameOriginOnly(hostNames());
            combined = new FilteredHttpHandler(extension.open(host), hosts, cors).orElse(combined);
        }
        return combined;
    }

    /** Returns the configured names by which clients reach the member, without ports. */
    Set<String> hostNames() {
        Set<String> names = new HashSet<>(config.http().hostWhitelist());
        names.remove("*");
        for (MemberUrl url : config.addresses().advertiseClient()) names.add(url.host());
        return Set.copyOf(names);
    }

    /** What they may tell about the member. */
    ServerInfo serverInfo() {
        return new ServerInfo(
                config.dataDir(),
                config.maintenance().effectiveQuotaBytes(),
                hostNames(),
                plugins.list().stream().map(HttpExtensions::describe).toList(),
                config.http().extensions().changedFlags());
    }

    private static ServerInfo.Plugin describe(PluginRegistry.PluginInfo plugin) {
        return new ServerInfo.Plugin(
                plugin.name(), plugin.kind(), plugin.version(), plugin.description());
    }
}
